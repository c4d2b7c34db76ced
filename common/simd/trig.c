/* sin, cos and tan over arrays, compiled once per instruction set.
 *
 * x = k pi/2 + r, pi/2 in four pieces of 33 bits each (W. J. Cody, W. Waite, Software Manual for
 * the Elementary Functions, 1980), so that the first two products with |k| < 2^20 are exact; r and
 * its rounding error go into minimax polynomials on |r| <= pi/4 (their coefficients, and how the
 * error comes in, are those of FDLIBM, K. C. Ng, Sun Microsystems 1993). The error stays below 0.8
 * ulp. Arguments beyond that range, or within 2^-16 of a multiple of pi/2, where four pieces are
 * too few, are reduced again in a second pass (quadrant.h). */
#include "common/simd/elementary_kernel.h"

#include "common/simd/exponential.h"
#include "common/simd/quadrant.h"

#define FARTHEST 1.6e6 /* |x|, for |k| < 2^20 */
#define NEAREST  0x1p-16

#define TWO_BY_PI 6.36619772367581382433e-01
#define PIECE_1   1.57079632673412561417e+00
#define PIECE_2   6.07710050630396597660e-11
#define PIECE_3   2.02226624871116645580e-21
#define PIECE_4   8.47842766036889956997e-32

/* sin(r + e), |e| << |r| */
ALWAYS_INLINE struct sum sine(double r, double e)
{
    double z = r * r, v = z * r;
    double p = 8.33333333332248946124e-03 +
               z * (-1.98412698298579493134e-04 +
                    z * (2.75573137070700676789e-06 +
                         z * (-2.50507602534068634195e-08 + z * 1.58969099521155010221e-10)));
    return add_ordered(r, v * -1.66666666666666324348e-01 - (z * (0.5 * e - v * p) - e));
}

ALWAYS_INLINE struct sum cosine(double r, double e)
{
    double z = r * r, half = 0.5 * z, w = 1 - half;
    double p =
        z * (4.16666666666666019037e-02 +
             z * (-1.38888888888741095749e-03 +
                  z * (2.48015872894767294178e-05 +
                       z * (-2.75573143513906633035e-07 +
                            z * (2.08757232129817482790e-09 + z * -1.13596475577881948265e-11)))));
    return add_ordered(w, ((1 - w) - half) + (z * p - r * e));
}

/* Reduces x + x_low. Sets *is_hard to 1 if the relative error may be large, else to 0. */
ALWAYS_INLINE struct quadrant reduce(double x, double x_low, uint64_t *is_hard)
{
    double whole = x * TWO_BY_PI + ROUND, k = whole - ROUND;
    double t = x - k * PIECE_1, w = k * PIECE_2, a = t - w;
    double b = a - t, lost = (t - (a - b)) - (w + b); /* a + lost = t - w exactly */
    double low = (lost + x_low) - (k * PIECE_3 + k * PIECE_4), r = a + low;
    uint64_t is_easy = (fabs(x) <= FARTHEST) & ((fabs(a) >= NEAREST) | (k == 0));
    *is_hard = is_easy ^ 1;
    return (struct quadrant){r, (a - r) + low, bits_of(whole)};
}

/* The sine of k pi/2 + r, of which sine and cosine are given. */
static inline double turn(uint64_t k, double s, double c)
{
    uint64_t odd = 0 - (k & 1), value = (bits_of(c) & odd) | (bits_of(s) & ~odd);
    return of_bits(value ^ (k & 2) << 62);
}

ALWAYS_INLINE double find_sin(struct quadrant p)
{
    return turn(p.k, sine(p.r, p.e).high, cosine(p.r, p.e).high);
}

ALWAYS_INLINE double find_cos(struct quadrant p)
{
    return turn(p.k + 1, sine(p.r, p.e).high, cosine(p.r, p.e).high);
}

/* The quotient is corrected to first order for the rounding errors of sine and cosine. */
ALWAYS_INLINE double find_tan(struct quadrant p)
{
    struct sum s = sine(p.r, p.e), c = cosine(p.r, p.e);
    double divisor = turn(p.k + 1, s.high, c.high), q = turn(p.k, s.high, c.high) / divisor;
    return q + (turn(p.k, s.low, c.low) - q * turn(p.k + 1, s.low, c.low)) / divisor;
}

/* Clang would unroll the loop before it vectorises it. */
#ifdef __clang__
#define INTERLEAVE
#else
#define INTERLEAVE _Pragma("GCC unroll 2")
#endif

/* Defines a function that runs `statement` for every i, with p as the reduction of x[i]. */
#define OVER_QUADRANTS(declaration, statement)                                                     \
    declaration                                                                                    \
    {                                                                                              \
        uint64_t is_hard, any_hard = 0;                                                            \
        INTERLEAVE for (size_t i = 0; i < n; i++) {                                                \
            struct quadrant p = reduce(x[i], -0.0, &is_hard);                                      \
            any_hard |= is_hard;                                                                   \
            statement;                                                                             \
        }                                                                                          \
        for (size_t i = 0; any_hard && i < n; i++) {                                               \
            reduce(x[i], -0.0, &is_hard);                                                          \
            if (is_hard) {                                                                         \
                struct quadrant p = quadrant_reduce(x[i]);                                         \
                statement;                                                                         \
            }                                                                                      \
        }                                                                                          \
    }

OVER_QUADRANTS(static void run_sin(size_t n, const double *x, double *restrict f),
               f[i] = find_sin(p))
OVER_QUADRANTS(static void run_cos(size_t n, const double *x, double *restrict f),
               f[i] = find_cos(p))
OVER_QUADRANTS(static void run_tan(size_t n, const double *x, double *restrict f),
               f[i] = find_tan(p))
OVER_QUADRANTS(static void run_sin_cos(size_t n, const double *x, double *restrict s,
                                       double *restrict c),
               (s[i] = find_sin(p), c[i] = find_cos(p)))

/* The first two pieces have only 31 and 32 significant bits, so their products are exact up to
 * |k| = 2^21. */
static void run_sin_cos_of_sum(size_t n, const double *high, const double *low, double *restrict s,
                               double *restrict c)
{
    for (size_t i = 0; i < n; i++) {
        uint64_t is_hard;
        struct quadrant p = reduce(high[i], low[i], &is_hard);
        s[i] = find_sin(p);
        c[i] = find_cos(p);
    }
}

ISA_DEFINE(trig_kernel) = {run_sin, run_cos, run_tan, run_sin_cos, run_sin_cos_of_sum};
