#ifndef COMMON_HILL_METHODS_PROPAGATOR_TAYLOR_KERNEL_H
#define COMMON_HILL_METHODS_PROPAGATOR_TAYLOR_KERNEL_H

#include "common/hill/outputs/strip.h"
#include "common/simd/isa.h"
#include "common/hill/methods/propagator/taylor_parts.h"

/* The matrices of the parts of taylor_parts.h, on 32 lanes. */

/* The points on the lanes, and their series in the current step. */
struct taylor_lanes {
    _Alignas(64) double a[LANES];
    double q[LANES];
    double term[TAYLOR_ORDER_MAX + 1][3][LANES]; /* two fundamental solutions, and the forced one */
    size_t count;
    const struct taylor_step *step; /* of `term`; NULL: none */
};

struct taylor_parts_kernel {
    /* Writes matrix[count][4][32] of the parts from `first` on, and column[count][2][32] if there
     * is a forcing term. */
    void (*evaluate)(const struct parts *p, size_t first, size_t count, struct taylor_lanes *lanes,
                     double *matrix, double *column);
};

ISA_DECLARE(taylor_parts_kernel)

#endif
