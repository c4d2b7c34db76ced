#ifndef COMMON_SIMD_LANES_H
#define COMMON_SIMD_LANES_H

#include "common/base/buf.h"

/* The solvers advance a batch of points together, one on each lane of the vector registers. */

#define LANES 32

/* Returns owned: n zeros, aligned for vectors of any width. Free them with mem_free(). */
static inline double *lanes_array(size_t n)
{
    return mem_alloc_aligned(64, n * sizeof(double));
}

#endif
