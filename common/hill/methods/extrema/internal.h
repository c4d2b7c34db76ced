#ifndef COMMON_HILL_METHODS_EXTREMA_INTERNAL_H
#define COMMON_HILL_METHODS_EXTREMA_INTERNAL_H

#include "common/base/extremes.h"
#include "common/hill/methods/propagator/workspace.h"
#include "common/hill/methods/extrema/kernel.h"
#include "common/hill/methods/extrema/turns.h"
#include <float.h>
#include <math.h>

/* Between turns.c (what all points share), work.c (32 points from node to node), places.c (turns
 * and crossings between nodes), extremes.c and conditions.c (what reductions make of them). */

#define TURNED   1.5 /* an error about a node, within half an interval of it */
#define ROUNDING (8 * DBL_EPSILON)

/* A reduction of y = z, -z or |z|. */
struct wish {
    enum observable_kind kind;
    int is_size,
        sign; /* |z|; or z times that. Of a condition: it holds above the level, or below */
    int is_passage;
    double level, level_error;
    bool is_square; /* an extremum is reported as factor * y^2, or else as factor * y */
    double factor;
    size_t from, to; /* nodes */
    size_t quantity;
};

struct turns {
    const struct ivp *ivp;
    struct parts *parts;
    struct wish *wish;
    size_t count;
    double level_error; /* the largest, which counts as an error of z */
    double allowed;     /* the relative error of an extremum beyond which its point is left */
    double w_most, w_lack;                    /* |w|, and what its series may lack */
    double damping, margin;                   /* see struct turns_way */
    int order, terms;                         /* of z, and of w at most */
    double *length, *turning, *w[2], *series; /* see struct turns_way */
};

/* Somewhere between two nodes: what is looked for there. */
struct place {
    uint32_t node;
    uint16_t lane, wish; /* wish: of a crossing */
    enum turns_aim aim;
    uint32_t next;                      /* another turn in the same interval, + 1; 0: none */
    double at, begin, end, sign, level; /* see struct turns_search */
    double z, rise;     /* what comes of it: z, and z' times the length of the interval, */
    double time, error; /* time NAN: nothing */
};

struct turns_work {
    const struct turns *turns;
    const struct kernel *kernel;
    const struct turns_kernel *loops;
    struct workspace space;
    struct turns_way way;
    double *square, *x, *weight; /* see kernel.h; [32]; [PARTS_WEIGHTS][32] */
    struct turns_search *search;
    struct place *place; /* wanted, */
    size_t places, place_capacity;
    uint32_t *list;                         /* of some of them */
    uint32_t *turn;                         /* [part][32]: which place is the turn there, + 1 */
    _Alignas(64) double a[LANES], q[LANES]; /* over omega^2 */
    double error[LANES];
    double beyond[LANES], below[LANES]; /* what turns have to exceed, and nodes not */
    double rest[LANES];                 /* what series of z may lack */
    struct turns_passes passes;
    struct turns_tops *tops; /* of each wish */
    uint32_t *found;         /* [part], see kernel.h */
    int is_left[LANES];
};

/* z and h z' of lane k at a node, h the length of an interval. */
static inline double z_at(const struct turns_work *w, size_t node, size_t k)
{
    return w->space.state[node * 2 * LANES + k];
}

static inline double rise_at(const struct turns_work *w, size_t node, size_t k)
{
    return w->space.state[(node * 2 + 1) * LANES + k];
}

/* What z of lane k is off by at most up to about the end of an interval. */
static inline double error_at(const struct turns_work *w, size_t interval, size_t k)
{
    return TURNED * w->turns->margin * sqrt(w->square[(interval + 1) * LANES + k]) +
           w->turns->level_error;
}

static inline void put_answer(struct strip *strip, const struct wish *wish, size_t point,
                              double value, double error)
{
    strip->value[wish->quantity * strip->stride + point] = value;
    strip->error[wish->quantity * strip->stride + point] = error;
}

/* ---- places.c ---- */

/* A place in an interval of a lane. Returns its number + 1. Earlier places may move. */
uint32_t places_add(struct turns_work *w, enum turns_aim aim, size_t n, size_t k);

/* Where it is, about, between which shares of the interval, and the sign at the first of them of
 * what is to be 0. */
void places_bound(struct place *p, double at, double begin, double end, double sign);

/* Adds the turns in w->found, of the first lanes. */
void places_want(struct turns_work *w, size_t lanes);

/* Looks for places from number `from` on that have this aim. is_new: nothing is known of turns, and
 * little of crossings. Points with some that are not found are left. */
void places_search(struct turns_work *w, enum turns_aim aim, size_t from, int is_new);

/* Looks for the turns about places where K is 0. */
void places_split(struct turns_work *w);

/* The turns of an interval that are known, in order; NULL: no more. */
const struct place *places_first(const struct turns_work *w, size_t n, size_t k);
const struct place *places_next(const struct turns_work *w, const struct place *turn);

/* ---- extremes.c, conditions.c ---- */

/* Lists the turns that may matter to a wish in w->found. */
void extremes_find(struct turns_work *w, size_t index);
void conditions_find(struct turns_work *w, size_t index);

/* What comes of a wish at the strip's points at[0..n) goes there, or its crossing is looked for. */
void extremes_put(struct turns_work *w, size_t index, struct strip *strip, const uint16_t *at,
                  size_t n);
void conditions_put(struct turns_work *w, size_t index, struct strip *strip, const uint16_t *at,
                    size_t n);

#endif
