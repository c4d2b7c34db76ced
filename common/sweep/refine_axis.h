#ifndef COMMON_SWEEP_REFINE_AXIS_H
#define COMMON_SWEEP_REFINE_AXIS_H

#include <stddef.h>

/* Nested subsets of the values of an axis, with the weights that interpolate each value from the
 * coarser subset. Level 0 is the coarse subset, and each further level bisects all gaps. */

enum { STENCIL_NODES = 12, REFINE_LEVELS = 4 /* after level 0 */ };

struct stencil {
    unsigned level;                  /* of the value; at level 0, the other members are unused */
    size_t nodes_before;             /* the value; at least one node lies on each side */
    ptrdiff_t offset[STENCIL_NODES]; /* from the index of the value to those of the nodes */
    double weight[STENCIL_NODES];    /* of Lagrange interpolation */
    /* These give the change of the interpolant of the inner nodes if the first node, or the last,
     * is added. One such difference alone vanishes by chance too often. */
    double difference[2][STENCIL_NODES];
    double error_weight[STENCIL_NODES]; /* for the errors of the nodes */
};

/* Returns an owned stencil for each value. If the values are few, or not strictly monotonic, they
 * are all at level 0. */
struct stencil *refine_axis_create(const double *values, size_t count);

#endif
