#ifndef COMMON_HILL_METHODS_PROPAGATOR_VECTOR_H
#define COMMON_HILL_METHODS_PROPAGATOR_VECTOR_H

/* Rows of 32 lanes as vectors, and a part's matrix on them, for the files that are compiled once
 * per instruction set. */

#include "common/simd/vector.h"
#include "common/hill/outputs/strip.h"

#define GROUPS (LANES / WIDTH)

/* Vectors of one entry in flight, times four entries: what the registers of each set hold. */
#if VECTOR_BYTES == 64
#define TOGETHER 4
#else
#define TOGETHER 2
#endif

/* The vectors of 32 lanes. */
struct lanes {
    vector v[GROUPS];
};

static inline const struct lanes *lanes_in(const double *p)
{
    return (const struct lanes *)(const void *)p;
}

static inline struct lanes *lanes_out(double *p)
{
    return (struct lanes *)(void *)p;
}

/* One part, `count` vectors of lanes: four polynomials in x, Horner. */
static inline void horner(const double *row, int na, const vector *x, struct lanes *m, int g,
                          int count)
{
    const double *c = row + 4 * na;
    vector zero = {0}, sum[4][TOGETHER];
    for (int e = 0; e < 4; e++)
        for (int k = 0; k < count; k++)
            sum[e][k] = zero + c[e];
    for (int i = na; i > 0; i--) {
        c -= 4;
        for (int e = 0; e < 4; e++)
            for (int k = 0; k < count; k++)
                sum[e][k] = sum[e][k] * x[k] + c[e];
    }
    for (int e = 0; e < 4; e++)
        for (int k = 0; k < count; k++)
            m[e].v[g + k] = sum[e][k];
}

#endif
