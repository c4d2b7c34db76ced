#ifndef COMMON_HILL_METHODS_PROPAGATOR_DENSE_H
#define COMMON_HILL_METHODS_PROPAGATOR_DENSE_H

#include "common/hill/methods/propagator/workspace.h"

/* Solves points at many output times in one forward pass, over parts with dense output
 * (propagator.h). The error bounds travel with the solution (dense_kernel.h). They are about twice
 * those of the backward passes of lanes.c, which cost one pass for each output time. */

struct dense;

/* Up to 32 points of a strip. Arrays over lanes are filled up to 32. */
struct dense_points {
    struct strip *strip;
    const uint16_t *at; /* [count] their indices in the strip */
    size_t count;
    const double *a, *q, *x; /* [32]; x as in struct parts */
    const double *weight;    /* from parts_weights_each; NULL: they lie in the workspace's row */
    bool is_finest;          /* no other level will solve them again */
};

/* One thread's workspace. Borrows all; returns owned. */
struct dense *dense_create(const struct ivp *ivp, const struct parts *parts,
                           const struct kernel *kernel);
void dense_destroy(struct dense *d);

/* Stores the quantities of the points in their strip, which needs one spare row after those of the
 * quantities, or in the strip's series target. With a target the points of the first level that is
 * tried must be the whole strip. Sets is_inaccurate[lane] where the error exceeds the tolerance. */
void dense_solve(struct dense *d, const struct workspace *w, const struct dense_points *points,
                 unsigned char is_inaccurate[LANES]);

#endif
