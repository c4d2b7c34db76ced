#ifndef COMMON_SOLVER_PROPAGATOR_RECORD_H
#define COMMON_SOLVER_PROPAGATOR_RECORD_H

#include "common/solver/propagator/expansion.h"

/* What a piece contributes to a point, as a sequence of *records* in one block of memory. Each has
 * an expansion. That of a signal has the factors of the features of x at the start of the piece.
 * The map comes last, and ends the piece. */

enum record_kind {
    RECORD_VALUES,  /* [count][feature] of the values from `first` on */
    RECORD_MEAN,    /* [feature] of the piece's share of the mean */
    RECORD_OUTLINE, /* [count][feature] of a rough Chebyshev series in the time of a step, ... */
    RECORD_ARC,     /* ... which is followed by the accurate series in powers of that time */
    RECORD_MAP,     /* the distinct entries of the map */
};

/* An entry of a map that has no function of its own. */
constexpr int32_t ENTRY_ZERO = 0;

struct record {
    enum record_kind kind;
    size_t signal, first, count;
    size_t head_bytes; /* before the expansion; a multiple of 64 */
    /* Only a map has these: error[n][n + 1] and feedback[n][n] as in struct lane_map, and then
     * source[n][n + 1] as int32_t. A source k > 0 is function k - 1, and -k is its negative. */
    double number[];
};

static inline const struct expansion *record_get_expansion(const struct record *r)
{
    return (const void *)((const char *)r + r->head_bytes);
}

static inline const struct record *record_get_next(const struct record *r)
{
    return (const void *)((const char *)r + r->head_bytes + record_get_expansion(r)->bytes);
}

static inline const int32_t *record_get_sources(const struct record *r, size_t n)
{
    return (const void *)(r->number + n * (2 * n + 1));
}

/* Appends a record with room for `bytes` in its numbers. Returns false as expansion_append does. */
[[nodiscard]] bool record_append(struct buf *out, const struct record *head, size_t bytes,
                                 struct node_grid *g, const struct node_functions *f);

#endif
