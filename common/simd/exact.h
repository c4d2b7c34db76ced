#ifndef COMMON_SIMD_EXACT_H
#define COMMON_SIMD_EXACT_H

/* Error-free transformations of scalars (T. J. Dekker, Numer. Math. 18 (1971) 224; D. E. Knuth, The
 * Art of Computer Programming, 4.2.2). double_double.h has them for vectors. */

#define ALWAYS_INLINE static inline __attribute__((always_inline))

#define DEKKER_FACTOR 134217729.0 /* 2^27 + 1 */

/* An unevaluated sum, in which |low| is much less than |high|. */
struct sum {
    double high, low;
};

/* Returns a + b exactly, if |a| >= |b| or a = 0. */
ALWAYS_INLINE struct sum add_ordered(double a, double b)
{
    double high = a + b;
    return (struct sum){high, (a - high) + b};
}

/* Returns a + b exactly. */
ALWAYS_INLINE struct sum add_exactly(double a, double b)
{
    double high = a + b, part = high - a;
    return (struct sum){high, (a - (high - part)) + (b - part)};
}

/* Returns a as two numbers of at most 26 bits, whose products are exact. */
ALWAYS_INLINE struct sum split_bits(double a)
{
    double scaled = a * DEKKER_FACTOR, high = scaled - (scaled - a);
    return (struct sum){high, a - high};
}

/* Returns a b exactly, unless it overflows or underflows. */
ALWAYS_INLINE struct sum multiply_exactly(double a, double b)
{
    struct sum x = split_bits(a), y = split_bits(b);
    double p = a * b;
    return (struct sum){p,
                        ((x.high * y.high - p) + x.high * y.low + x.low * y.high) + x.low * y.low};
}

#endif
