#ifndef COMMON_SIMD_EXPONENTIAL_H
#define COMMON_SIMD_EXPONENTIAL_H

/* The exponential, the logarithm and the functions that follow from them, for one value. They are
 * inline and select instead of returning early, so that the loops of exponential.c vectorise;
 * scalar.c uses the same code.
 *
 * exp: x = k ln 2 + r with ln 2 in two parts (W. J. Cody, W. Waite, Software Manual for the
 * Elementary Functions, 1980), and the Taylor series for |r| < 0.35. log: the reduction and minimax
 * polynomial of FDLIBM (K. C. Ng, Sun Microsystems 1993). The other polynomials interpolate the
 * stated function at Chebyshev points. */

#include "common/simd/bits.h"
#include "common/simd/exact.h"
#include <math.h>

#define ROUND  0x1.8p52 /* adding and subtracting it rounds to an integer */
#define BY_LN2 1.44269504088896338700
/* The product of the high part with the exponent of a double is exact. */
#define LN2_HIGH  6.93147180369123816490e-01
#define LN2_LOW   1.90821492927058770002e-10
#define ROOT_HALF 0.70710678118654752440

ALWAYS_INLINE double truncate_to(double x, int significant_bits)
{
    return of_bits(bits_of(x) & UINT64_MAX << (53 - significant_bits));
}

/* Returns a b to about 75 bits; the low part may be 2^-24 of the high part. */
ALWAYS_INLINE struct sum multiply_sums(struct sum a, struct sum b)
{
    double a1 = truncate_to(a.high, 26), b1 = truncate_to(b.high, 26);
    return (struct sum){a1 * b1, ((a.high - a1) + a.low) * b1 + a.high * ((b.high - b1) + b.low)};
}

/* Returns c[0] + c[1] x + ..., count >= 3. Odd and even terms are summed independently, which
 * halves the latency of Horner's rule. */
ALWAYS_INLINE double evaluate_polynomial(const double *c, int count, double x)
{
    double square = x * x, odd = c[count / 2 * 2 - 1], even = c[(count - 1) / 2 * 2];
#pragma GCC unroll 16
    for (int i = count / 2 * 2 - 3; i > 0; i -= 2)
        odd = odd * square + c[i];
#pragma GCC unroll 16
    for (int i = (count - 1) / 2 * 2 - 2; i > 0; i -= 2)
        even = even * square + c[i];
    return c[0] + x * (odd + x * even);
}

#define POLYNOMIAL(c, x) evaluate_polynomial(c, (int)(sizeof(c) / sizeof *(c)), x)

ALWAYS_INLINE double clamp_value(double x, double from, double to)
{
    x = x < from ? from : x;
    return x > to ? to : x;
}

/* ---- exponentials ---- */

/* Returns 2^k for shifted = ROUND + k, |k| < 1023. */
ALWAYS_INLINE double power_of_two(double shifted)
{
    return of_bits((bits_of(shifted) - bits_of(ROUND) + 1023) << 52);
}

/* Returns e^r - 1 for x = k ln 2 + r, and sets *shifted to ROUND + k. */
ALWAYS_INLINE struct sum reduce_exponent(struct sum x, double *shifted)
{
    static const double series[] = {
        1.0 / 2,         1.0 / 6,          1.0 / 24,         1.0 / 120,     1.0 / 720,
        1.0 / 5040,      1.0 / 40320,      1.0 / 362880,     1.0 / 3628800, 1.0 / 39916800,
        1.0 / 479001600, 1.0 / 6227020800, 1.0 / 87178291200};
    *shifted = x.high * BY_LN2 + ROUND;
    double k = *shifted - ROUND;
    struct sum r = add_ordered(x.high - k * LN2_HIGH, x.low - k * LN2_LOW);
    double tail = r.high * r.high * POLYNOMIAL(series, r.high);
    return (struct sum){r.high, tail + (r.low + r.low * r.high)};
}

/* Returns 2^scale e^x, for |x.low| < 2^-12 and |scale| < 100. */
ALWAYS_INLINE double find_scaled_exp(struct sum x, double scale)
{
    double shifted;
    x.high = clamp_value(x.high, -820, 820);
    struct sum p = reduce_exponent(x, &shifted), e = add_ordered(1, p.high);
    shifted += scale;
    double half = (shifted - ROUND) * 0.5 + ROUND; /* 2^k itself may be out of range */
    return (e.high + (e.low + p.low)) * power_of_two(half) * power_of_two(shifted - (half - ROUND));
}

ALWAYS_INLINE double find_exp(double x)
{
    return find_scaled_exp((struct sum){x, -0.0}, 0);
}

ALWAYS_INLINE double find_expm1(double x)
{
    double shifted;
    struct sum p = reduce_exponent((struct sum){clamp_value(x, -40, 710), -0.0}, &shifted);
    double half = power_of_two(shifted - 1); /* 2^k itself may be out of range */
    double value = 2 * ((half * p.high + (half - 0.5)) + half * p.low);
    return fabs(x) < 0x1p-54 ? x : value;
}

ALWAYS_INLINE double find_sinh(double x)
{
    static const double series[] = {/* (sinh(x) / x - 1) / x^2 in x^2, |x| < 1 */
                                    0.16666666666666666,    0.008333333333333299,
                                    0.00019841269841324198, 2.7557319191381816e-06,
                                    2.5052117695907823e-08, 1.6057679623801638e-10,
                                    7.746178593018827e-13};
    double y = fabs(x), half = find_scaled_exp((struct sum){y, -0.0}, -1);
    return copysign(y < 1 ? y + y * (y * y * POLYNOMIAL(series, y * y)) : half - 0.25 / half, x);
}

ALWAYS_INLINE double find_cosh(double x)
{
    double half = find_scaled_exp((struct sum){fabs(x), -0.0}, -1), value = half + 0.25 / half;
    return value < 1 ? 1 : value;
}

ALWAYS_INLINE double find_tanh(double x)
{
    /* (tanh(x) / x - 1) / x^2 in x^2, |x| < 0.75 */
    static const double series[] = {
        -0.3333333333333333,    0.13333333333333294,    -0.0539682539682076,
        0.021869488534033452,   -0.008863235479105364,  0.003592127305771337,
        -0.0014558275482916571, 0.0005899837682081133,  -0.0002389332673687292,
        9.628953316427487e-05,  -3.784864316675998e-05, 1.3601729022897116e-05,
        -3.833589294501544e-06, 5.985399672039163e-07};
    double y = fabs(x);
    double value =
        y < 0.75 ? y + y * (y * y * POLYNOMIAL(series, y * y)) : 1 - 2 / (find_exp(2 * y) + 1);
    return copysign(value, x);
}

/* ---- logarithms ---- */

/* Returns m - 1 for x = 2^k m with m from sqrt(1/2) to sqrt(2). x must be positive and normal. */
ALWAYS_INLINE double reduce_logarithm(double x, double *k)
{
    uint64_t biased = (bits_of(x) + (bits_of(1) - bits_of(ROOT_HALF))) >> 52;
    *k = of_bits(bits_of(ROUND) + biased) - (ROUND + 1023);
    return of_bits(bits_of(x) - ((biased - 1023) << 52)) - 1;
}

/* Returns log(2^scale x) + correction, for a positive normal x and a tiny correction. */
ALWAYS_INLINE double find_scaled_log(double x, double scale, double correction)
{
    double k, g = reduce_logarithm(x, &k), s = g / (2 + g), z = s * s, w = z * z;
    double t1 = w * (3.999999999940941908e-01 +
                     w * (2.222219843214978396e-01 + w * 1.531383769920937332e-01));
    double t2 = z * (6.666666666666735130e-01 +
                     w * (2.857142874366239149e-01 +
                          w * (1.818357216161805012e-01 + w * 1.479819860511658591e-01)));
    double half = 0.5 * g * g;
    k += scale;
    return k * LN2_HIGH - ((half - (s * (half + (t1 + t2)) + (k * LN2_LOW + correction))) - g);
}

/* Returns `value` if x is positive and finite, else the logarithm of x. */
ALWAYS_INLINE double complete_log(double x, double value)
{
    return x > 0 ? (x < INFINITY ? value : x) : x == 0 ? -INFINITY : NAN;
}

ALWAYS_INLINE double find_log(double x)
{
    double normal = x < 0x1p-1000 ? x * 0x1p100 : x;
    return complete_log(x, find_scaled_log(normal, x < 0x1p-1000 ? -100 : 0, 0));
}

/* The rounding error of 1 + x is added to first order (W. Kahan). */
ALWAYS_INLINE double find_log1p(double x)
{
    struct sum u = add_exactly(1, x);
    double value = complete_log(u.high, find_scaled_log(u.high, 0, u.low / u.high));
    return fabs(x) < 0x1p-54 ? x : value;
}

/* Returns log(2^scale (a + b)) for a positive a and b >= 0, without rounding the sum. */
ALWAYS_INLINE double find_log_of_sum(struct sum a, double b, double scale)
{
    struct sum u = add_exactly(a.high, b);
    return complete_log(u.high, find_scaled_log(u.high, scale, (u.low + a.low) / u.high));
}

/* Beyond this, asinh(x) and acosh(x) are log(2 x) to machine precision. */
#define LARGE_ARGUMENT 0x1p28

ALWAYS_INLINE double find_asinh(double x)
{
    double y = fabs(x), square = y * y;
    double rest = y > LARGE_ARGUMENT ? -1 : square / (1 + sqrt(1 + square));
    double value = find_log_of_sum(add_exactly(1, y), rest, y > LARGE_ARGUMENT ? 1 : 0);
    return y < 0x1p-27 || y == INFINITY ? x : copysign(value, x);
}

ALWAYS_INLINE double find_acosh(double x)
{
    double t = x - 1, root = x > LARGE_ARGUMENT ? 0 : sqrt(2 * t + t * t);
    double value = find_log_of_sum((struct sum){x, 0}, root, x > LARGE_ARGUMENT ? 1 : 0);
    return x >= 1 ? value : NAN;
}

/* (1 + y) / (1 - y) = 1 + 2 y + 2 y^2 / (1 - y) */
ALWAYS_INLINE double find_atanh(double x)
{
    double y = fabs(x), value = find_log_of_sum(add_exactly(1, 2 * y), 2 * y * y / (1 - y), 0);
    return y < 0x1p-27 ? x : y <= 1 ? copysign(0.5 * value, x) : NAN;
}

/* Returns log(x) to about 63 bits, for a positive finite x.
 *
 * log(1 + g) = 2 atanh(g / (2 + g)) = 2 atanh(s) + 2 atanh(d), where s is the quotient cut to 17
 * bits, so that its cube is exact, and d follows from the addition theorem. */
ALWAYS_INLINE struct sum find_long_log(double x)
{
    /* (2 atanh(s) - 2 s - 2 s^3 / 3) / s^5 in s^2, |s| < 0.1716 */
    static const double series[] = {0.4,
                                    0.28571428571429364,
                                    0.22222222221655907,
                                    0.181818183353876,
                                    0.1538459496307413,
                                    0.13334804663624544,
                                    0.11706237148811655,
                                    0.11723170160841832};
    double k, g = reduce_logarithm(x < 0x1p-1000 ? x * 0x1p100 : x, &k);
    k -= x < 0x1p-1000 ? 100 : 0;
    double s = truncate_to(g / (2 + g), 17), g1 = truncate_to(g, 26);
    double d = (((g - 2 * s) - s * g1) - s * (g - g1)) / (2 + (g - s * g));
    double z = s * s, cube = z * s, third = cube * (2.0 / 3);
    double third_error = ((2 * cube - 2 * third) - third) * (1.0 / 3);
    struct sum a = add_ordered(k * LN2_HIGH, 2 * s), b = add_ordered(a.high, third);
    double small = (a.low + b.low + third_error + k * LN2_LOW) + d * (2 + d * d * (2.0 / 3));
    return add_ordered(b.high, small + cube * z * POLYNOMIAL(series, z));
}

/* Returns x^y for a positive finite x and a finite y. */
ALWAYS_INLINE double find_positive_power(double x, struct sum y)
{
    struct sum e = multiply_sums(y, find_long_log(x));
    return find_scaled_exp((struct sum){e.high, fabs(e.high) < 800 ? e.low : 0}, 0);
}

#endif
