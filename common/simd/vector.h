#ifndef COMMON_SIMD_VECTOR_H
#define COMMON_SIMD_VECTOR_H

/* GCC's vector extensions for the files that are compiled once per instruction set: VECTOR_BYTES is
 * the width. Elementwise, so that a lane's bits depend neither on the width nor on its place. */

#include "common/simd/isa.h"
#include <math.h>
#include <stddef.h>
#include <stdint.h>

typedef double vector __attribute__((vector_size(VECTOR_BYTES)));
typedef int64_t bits __attribute__((vector_size(VECTOR_BYTES)));
/* Where memory is not aligned. */
typedef double loose __attribute__((vector_size(VECTOR_BYTES), aligned(8)));
typedef int64_t loose_bits __attribute__((vector_size(VECTOR_BYTES), aligned(8)));

#define WIDTH (VECTOR_BYTES / 8)

/* The vector at p[at], which is aligned. */
static inline vector load(const double *p, size_t at)
{
    return *(const vector *)(const void *)(p + at);
}

static inline void store(double *p, size_t at, vector v)
{
    *(vector *)(void *)(p + at) = v;
}

static inline vector all(double x)
{
    vector zero = {0};
    return zero + x;
}

static inline int any(bits mask)
{
    int64_t sum = 0;
    for (int i = 0; i < WIDTH; i++)
        sum |= mask[i];
    return sum != 0;
}

/* The lanes of a mask as bits. */
static inline uint32_t find_lanes(bits mask)
{
#if defined(__AVX__) && VECTOR_BYTES == 32
    return (uint32_t)__builtin_ia32_movmskpd256((vector)mask);
#else
    uint32_t lanes = 0;
    for (int i = 0; i < WIDTH; i++)
        lanes |= (uint32_t)(mask[i] & 1) << i;
    return lanes;
#endif
}

static inline vector absolute(vector x)
{
    return (vector)((bits)x & INT64_MAX);
}

/* `yes` where the mask is set, else `no`. */
static inline vector choose(bits mask, vector yes, vector no)
{
    return (vector)(((bits)yes & mask) | ((bits)no & ~mask));
}

/* y where either is not a number, as the instructions of x86 have it, which compilers do not find
 * by themselves. */
static inline vector larger(vector x, vector y)
{
#if defined(__AVX__) && VECTOR_BYTES == 32
    return __builtin_ia32_maxpd256(x, y);
#else
    return choose(x > y, x, y);
#endif
}

static inline vector smaller(vector x, vector y)
{
#if defined(__AVX__) && VECTOR_BYTES == 32
    return __builtin_ia32_minpd256(x, y);
#else
    return choose(x < y, x, y);
#endif
}

static inline vector root(vector v)
{
    for (int i = 0; i < WIDTH; i++)
        v[i] = sqrt(v[i]);
    return v;
}

#endif
