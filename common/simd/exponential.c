/* exp, expm1, log and log1p, compiled once per instruction set.
 *
 * exp: x = k ln 2 + r, ln 2 in two pieces (W. J. Cody, W. Waite, Software Manual for the Elementary
 * Functions, 1980), Taylor's series in |r| < 0.35. log: reduction and minimax polynomial of FDLIBM
 * (K. C. Ng, Sun Microsystems 1993). */
#include "common/simd/elementary_kernel.h"

#include "common/simd/bits.h"
#include <math.h>

#define ROUND  0x1.8p52 /* adding and subtracting it rounds to an integer */
#define BY_LN2 1.44269504088896338700

/* 2^k of the whole number that `shifted` holds above ROUND, |k| < 1023. */
static inline double power_of_two(double shifted)
{
    return of_bits((bits_of(shifted) - bits_of(ROUND) + 1023) << 52);
}

/* e^r - 1 for x = k ln 2 + r; *shifted = k + ROUND. */
static inline double reduce_exponent(double x, double *shifted)
{
    *shifted = x * BY_LN2 + ROUND;
    double k = *shifted - ROUND, high = x - k * LN2_HIGH, low = k * LN2_LOW, r = high - low;
    double lost = (high - r) - low, p = 1.0 / 87178291200;
    p = p * r + 1.0 / 6227020800;
    p = p * r + 1.0 / 479001600;
    p = p * r + 1.0 / 39916800;
    p = p * r + 1.0 / 3628800;
    p = p * r + 1.0 / 362880;
    p = p * r + 1.0 / 40320;
    p = p * r + 1.0 / 5040;
    p = p * r + 1.0 / 720;
    p = p * r + 1.0 / 120;
    p = p * r + 1.0 / 24;
    p = p * r + 1.0 / 6;
    p = p * r + 0.5;
    return r + (r * r * p + (lost + lost * r));
}

static inline double clamp_value(double x, double from, double to)
{
    x = x < from ? from : x;
    return x > to ? to : x;
}

static void run_exp(size_t n, const double *x, double *f)
{
    for (size_t i = 0; i < n; i++) {
        double shifted, y = clamp_value(x[i], -746, 710), p = reduce_exponent(y, &shifted);
        double half = (shifted - ROUND) * 0.5 + ROUND, rest = (shifted - (half - ROUND));
        f[i] = (1 + p) * power_of_two(half) * power_of_two(rest); /* also where 2^k is no double */
    }
}

static void run_expm1(size_t n, const double *x, double *f)
{
    for (size_t i = 0; i < n; i++) {
        double shifted, y = clamp_value(x[i], -40, 710), p = reduce_exponent(y, &shifted);
        double half = power_of_two(shifted - 1); /* 2^k itself may be no double */
        f[i] = 2 * (half * p + (half - 0.5));
    }
}

/* log(x), x > 0 and not subnormal */
static inline double find_logarithm(double x)
{
    uint64_t u = bits_of(x);
    int64_t k = (int64_t)(u - bits_of(ROOT_HALF)) >> 52; /* x = 2^k m, m from sqrt(1/2) on */
    double m = of_bits(u - ((uint64_t)k << 52)), e = (double)(int)k;
    double g = m - 1, s = g / (2 + g), z = s * s, w = z * z;
    double t1 = w * (3.999999999940941908e-01 +
                     w * (2.222219843214978396e-01 + w * 1.531383769920937332e-01));
    double t2 = z * (6.666666666666735130e-01 +
                     w * (2.857142874366239149e-01 +
                          w * (1.818357216161805012e-01 + w * 1.479819860511658591e-01)));
    double half = 0.5 * g * g;
    return e * LN2_HIGH - ((half - (s * (half + (t1 + t2)) + e * LN2_LOW)) - g);
}

static void run_log(size_t n, const double *x, double *f)
{
    for (size_t i = 0; i < n; i++) {
        double tiny = x[i] < 0x1p-1000 ? 0x1p100 : 1, y = x[i] * tiny;
        double v = find_logarithm(y) - (tiny != 1 ? 69.314718055994530942 : 0);
        f[i] = x[i] > 0 ? (x[i] < INFINITY ? v : INFINITY) : x[i] == 0 ? -INFINITY : NAN;
    }
}

/* log(1 + x): corrected for the rounding error of 1 + x (W. Kahan). */
static void run_log1p(size_t n, const double *x, double *f)
{
    for (size_t i = 0; i < n; i++) {
        double u = 1 + x[i], lost = x[i] > 1 ? 1 - (u - x[i]) : x[i] - (u - 1);
        double v = find_logarithm(u > 0 ? u : 1) + lost / u;
        f[i] = u > 0 ? (u < INFINITY ? v : u) : u == 0 ? -INFINITY : NAN;
    }
}

ISA_DEFINE(exponential_kernel) = {run_exp, run_expm1, run_log, run_log1p};
