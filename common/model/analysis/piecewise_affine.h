#ifndef COMMON_MODEL_ANALYSIS_PIECEWISE_AFFINE_H
#define COMMON_MODEL_ANALYSIS_PIECEWISE_AFFINE_H

#include "common/expr/graph.h"

/* Functions of t and the parameters that are affine in t between times that have a closed form,
 * such as mod(w*t, P), t - floor(t), abs(t - t0) or min(t, T). */

/* Returns an owned array of g->count flags for the small nodes of that kind. It omits those that
 * are piecewise constant. */
bool *piecewise_affine_find_all(const struct expr_graph *g);

struct affine_number {
    double value, error;
};

/* slope t + offset, until the time `end`, which may be infinite. */
struct affine_piece {
    struct affine_number slope, offset, end;
};

struct affine_query {
    const struct expr_graph *graph;
    double time, direction; /* the latter is 1 or -1 */
    /* Returns an operand that is neither a constant nor a function of t. */
    struct affine_number (*read)(const void *reader, node_id n);
    const void *reader;
};

/* Returns the piece of a flagged node that follows the time, and ends strictly after it. Its offset
 * is NaN if the node is undefined, or if its pieces are shorter than the resolution of t. */
struct affine_piece piecewise_affine_find_piece(const struct affine_query *q, node_id n);

#endif
