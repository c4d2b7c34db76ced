/* See elementary.h. sin, cos, exp and log are kernels (elementary_kernel.h). atan and erf are
 * written out here, and the other functions follow from these.
 *
 * atan: reduction and minimax polynomials of FDLIBM (K. C. Ng, Sun Microsystems 1993). erf: its
 * series of positive terms, and the continued fraction of erfc (NIST Handbook of Mathematical
 * Functions, 7.6.2 and 7.9.2). */
#include "common/simd/elementary.h"

#include "common/simd/bits.h"
#include "common/simd/elementary_kernel.h"
#include <math.h>
#include <stdint.h>

#define DISPATCH(name, kernel)                                                                     \
    void elementary_##name(size_t n, const double *x, double *f)                                   \
    {                                                                                              \
        kernel##_for(isa_default())->name(n, x, f);                                                \
    }

DISPATCH(sin, trig_kernel)
DISPATCH(cos, trig_kernel)
DISPATCH(exp, exponential_kernel)
DISPATCH(expm1, exponential_kernel)
DISPATCH(log, exponential_kernel)
DISPATCH(log1p, exponential_kernel)

void elementary_sin_cos(size_t n, const double *x, double *restrict s, double *restrict c)
{
    trig_kernel_for(isa_default())->sin_cos(n, x, s, c);
}

/* From e = exp(|x|) - 1, a block at a time. */
#define BLOCK 32
#define FROM_EXPM1(name, argument, result)                                                         \
    void elementary_##name(size_t n, const double *x, double *f)                                   \
    {                                                                                              \
        double u[BLOCK];                                                                           \
        for (size_t at = 0; at < n; at += BLOCK) {                                                 \
            size_t m = n - at < BLOCK ? n - at : BLOCK;                                            \
            for (size_t i = 0; i < m; i++)                                                         \
                u[i] = argument;                                                                   \
            elementary_expm1(m, u, u);                                                             \
            for (size_t i = 0; i < m; i++) {                                                       \
                double e = u[i], y = x[at + i];                                                    \
                (void)y;                                                                           \
                f[at + i] = result;                                                                \
            }                                                                                      \
        }                                                                                          \
    }

FROM_EXPM1(sinh, fabs(x[at + i]), copysign(e < INFINITY ? 0.5 * (e + e / (e + 1)) : e, y))
FROM_EXPM1(cosh, fabs(x[at + i]), e < INFINITY ? 1 + 0.5 * e * (e / (e + 1)) : e)
FROM_EXPM1(tanh, fabs(x[at + i]) > 50 ? 100 : 2 * fabs(x[at + i]), copysign(e / (e + 2), y))

void elementary_tan(size_t n, const double *x, double *f)
{
    double s[BLOCK], c[BLOCK];
    for (size_t at = 0; at < n; at += BLOCK) {
        size_t m = n - at < BLOCK ? n - at : BLOCK;
        elementary_sin_cos(m, x + at, s, c);
        for (size_t i = 0; i < m; i++)
            f[at + i] = s[i] / c[i];
    }
}

static double find_arctangent(double x)
{
    static const double high[] = {0, 4.63647609000806093515e-01, 7.85398163397448278999e-01,
                                  9.82793723247329054082e-01, 1.57079632679489655800e+00};
    static const double low[] = {0, 2.26987774529616870924e-17, 3.06161699786838301793e-17,
                                 1.39033110312309984516e-17, 6.12323399573676603587e-17};
    double y = fabs(x);
    int k = y < 0.4375 ? 0 : y < 0.6875 ? 1 : y < 1.1875 ? 2 : y < 2.4375 ? 3 : 4;
    double r = k == 0   ? y
               : k == 1 ? (2 * y - 1) / (2 + y)
               : k == 2 ? (y - 1) / (y + 1)
               : k == 3 ? (y - 1.5) / (1 + 1.5 * y)
                        : -1 / y;
    double z = r * r, w = z * z;
    double odd =
        z * (3.33333333333329318027e-01 +
             w * (1.42857142725034663711e-01 +
                  w * (9.09088713343650656196e-02 +
                       w * (6.66107313738753120669e-02 +
                            w * (4.97687799461593236017e-02 + w * 1.62858201153657823623e-02)))));
    double even =
        w * (-1.99999999998764832476e-01 +
             w * (-1.11111104054623557880e-01 +
                  w * (-7.69187620504482999495e-02 +
                       w * (-5.83357013379057348645e-02 + w * -3.65315727442169155270e-02))));
    return x == x ? copysign(high[k] - ((r * (odd + even) - low[k]) - r), x) : x;
}

static double find_arcsine(double x)
{
    return 2 * find_arctangent(x / (1 + sqrt((1 - x) * (1 + x))));
}

static double find_arccosine(double x)
{
    return 2 * find_arctangent(sqrt((1 - x) / (1 + x)));
}

/* 2 x / sqrt(pi) e^(-x^2) sum (2 x^2)^k / (1 3 5 .. (2 k + 1)) */
static double error_series(double x, double gauss)
{
    double term = 1, sum = 1, y = 2 * x * x;
    for (int k = 1; term > 0x1p-55 * sum; k++) {
        term *= y / (2 * k + 1);
        sum += term;
    }
    return 1.12837916709551257390 * x * gauss * sum;
}

/* e^(-x^2) / sqrt(pi) / (x + 1/2 / (x + 1 / (x + 3/2 / ...))), x >= 1 */
static double error_fraction(double x, double gauss)
{
    double f = x;
    for (int k = 200; k > 0; k--)
        f = x + 0.5 * k / f;
    return 0.56418958354775628695 * gauss / f;
}

/* The rounding of x^2 counts: its high part has 26 digits. */
static double find_gaussian(double x)
{
    double high = of_bits(bits_of(x) & 0xfffffffff8000000),
           e[2] = {-high * high, -(x - high) * (x + high)};
    elementary_exp(2, e, e);
    return e[0] * e[1];
}

static double error_function(double x)
{
    double y = fabs(x), g = y < 30 ? find_gaussian(y) : 0;
    return x != x ? x : copysign(y < 1 ? error_series(y, g) : 1 - error_fraction(y, g), x);
}

static double error_complement(double x)
{
    double y = fabs(x), g = y < 30 ? find_gaussian(y) : 0;
    double f = y < 1 ? 1 - error_series(y, g) : error_fraction(y, g);
    return x != x ? x : x < 0 ? 2 - f : f;
}

#define EACH(name, function)                                                                       \
    void elementary_##name(size_t n, const double *x, double *f)                                   \
    {                                                                                              \
        for (size_t i = 0; i < n; i++)                                                             \
            f[i] = function(x[i]);                                                                 \
    }

EACH(atan, find_arctangent)
EACH(asin, find_arcsine)
EACH(acos, find_arccosine)
EACH(erf, error_function)
EACH(erfc, error_complement)

/* Those that are a logarithm of 1 + something small for small x. */
#define FROM_LOG1P(name, argument, result)                                                         \
    void elementary_##name(size_t n, const double *x, double *f)                                   \
    {                                                                                              \
        double u[BLOCK];                                                                           \
        for (size_t at = 0; at < n; at += BLOCK) {                                                 \
            size_t m = n - at < BLOCK ? n - at : BLOCK;                                            \
            for (size_t i = 0; i < m; i++) {                                                       \
                double y = x[at + i];                                                              \
                u[i] = argument;                                                                   \
            }                                                                                      \
            elementary_log1p(m, u, u);                                                             \
            for (size_t i = 0; i < m; i++) {                                                       \
                double y = x[at + i], l = u[i];                                                    \
                (void)y;                                                                           \
                f[at + i] = result;                                                                \
            }                                                                                      \
        }                                                                                          \
    }

FROM_LOG1P(asinh, fabs(y) + fabs(y) * (fabs(y) / (1 + sqrt(1 + y * y))), copysign(l, y))
FROM_LOG1P(acosh, (y - 1) + sqrt((y - 1) * (y + 1)), l)
FROM_LOG1P(atanh, 2 * fabs(y) / (1 - fabs(y)), copysign(0.5 * l, y))

/* log(x) = *high + *low, with some seven digits (binary) more than a double has; x > 0. */
static double long_logarithm(double x, double *low)
{
    uint64_t u = bits_of(x);
    int64_t k = (int64_t)(u - bits_of(ROOT_HALF)) >> 52;
    double g = of_bits(u - ((uint64_t)k << 52)) - 1, d = 2 + g, lost = g - (d - 2);
    double s = of_bits(bits_of(g / d) & 0xffffffffe0000000); /* s d is exact but for lost, */
    double d1 = of_bits(bits_of(d) & 0xffffffffe0000000), d2 = (d - d1) + lost;
    double rest = ((g - s * d1) - s * d2) / d, z = (s + rest) * (s + rest), sum = 0;
    for (int i = 21; i >= 3; i -= 2) /* 2 atanh(s), z < 0.03 */
        sum = sum * z + 2.0 / i;
    double a = (double)k * LN2_HIGH, b = 2 * s, high = a + b;
    *low = (fabs(a) > fabs(b) ? (a - high) + b : (b - high) + a) +
           (2 * rest + ((s + rest) * z * sum + (double)k * LN2_LOW));
    return high;
}

static double raise_power(double x, double y)
{
    double size = fabs(x), whole = floor(y), low;
    if (y == 0 || x != x || y != y)
        return y == 0 ? 1 : NAN;
    if (x < 0 && whole != y)
        return NAN;
    double sign = x < 0 && whole != 2 * floor(0.5 * whole) ? -1 : 1;
    if (size == 0 || size == INFINITY)
        return (size == 0) == (y > 0) ? 0 : sign * INFINITY;
    if (size < 0x1p-1000)
        return sign * raise_power(size * 0x1p300, y) * raise_power(0x1p-300, y);
    double high = long_logarithm(size, &low), y1 = of_bits(bits_of(y) & 0xfffffffff8000000);
    double h1 = of_bits(bits_of(high) & 0xfffffffff8000000), e = y1 * h1;
    double rest = (y - y1) * h1 + y * ((high - h1) + low), f;
    if (!(fabs(e) < 800))
        return e > 0 ? sign * INFINITY : 0;
    double sum = e + rest;
    rest = (e - sum) + rest;
    elementary_exp(1, &sum, &f);
    return sign * (f < INFINITY ? f + f * rest : f);
}

void elementary_power(size_t n, const double *x, const double *y, double *f)
{
    for (size_t i = 0; i < n; i++)
        f[i] = raise_power(x[i], y[i]);
}
