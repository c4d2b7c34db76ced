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

/* The finaliser of SplitMix64 (Steele, Lea and Flood, 2014), which is a bijection. */
static inline uint64_t bits_mix(uint64_t x)
{
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return x ^ x >> 31;
}

#endif
