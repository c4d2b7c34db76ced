#ifndef COMMON_HILL_METHODS_PROPAGATOR_DENSE_H
#define COMMON_HILL_METHODS_PROPAGATOR_DENSE_H

#include "common/hill/methods/propagator/workspace.h"

/* Solves points at many output times in one forward pass, over parts with dense output
 * (propagator.h). The error bounds travel with the solution (dense_kernel.h). They are about twice
 * those of the backward passes of lanes.c, which cost one pass for each output time. */

struct dense;

/* Up to 32 points of a strip. Arrays over lanes have 32 entries. */
struct dense_points {
    struct strip *strip;
    const uint16_t *at; /* [count] their indices in the strip */
    size_t count;
    const double *a, *q, *x; /* x is as in struct parts */
    const double *weight;    /* from parts_weights_each, or NULL if they lie in the current row */
};

/* Returns one thread's workspace, owned. Borrows all arguments. */
struct dense *dense_create(const struct ivp *ivp, const struct parts *parts,
                           const struct kernel *kernel);
void dense_destroy(struct dense *d);

/* Stores the quantities of the points in their strip, and sets is_inaccurate[lane] where an error
 * exceeds the tolerance. */
void dense_solve(struct dense *d, const struct workspace *w, const struct dense_points *points,
                 unsigned char is_inaccurate[LANES]);

#endif
