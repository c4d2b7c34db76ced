#ifndef COMMON_SIMD_BITS_H
#define COMMON_SIMD_BITS_H

/* The bit pattern of a double. */

#include <stdint.h>
#include <string.h>

static inline uint64_t bits_of(double x)
{
    uint64_t u;
    memcpy(&u, &x, sizeof u);
    return u;
}

static inline double of_bits(uint64_t u)
{
    double x;
    memcpy(&x, &u, sizeof x);
    return x;
}

#endif
