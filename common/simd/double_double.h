#ifndef COMMON_SIMD_DOUBLE_DOUBLE_H
#define COMMON_SIMD_DOUBLE_DOUBLE_H

/* Double-double arithmetic on vectors. exact.h has the same for scalars. */

#include "common/simd/exact.h"
#include "common/simd/vector.h"

#define UNIT 0x1p-53

/* A number in two doubles. */
struct two {
    vector high, low;
};

/* Knuth's and Dekker's exact sum and product. */
static inline struct two two_sum(vector a, vector b)
{
    vector s = a + b, t = s - a;
    return (struct two){s, (a - (s - t)) + (b - t)};
}

static inline struct two halves(vector a)
{
    vector c = a * DEKKER_FACTOR, high = c - (c - a);
    return (struct two){high, a - high};
}

static inline vector product_error(vector p, struct two a, struct two b)
{
    return ((a.high * b.high - p) + a.high * b.low + a.low * b.high) + a.low * b.low;
}

#endif
