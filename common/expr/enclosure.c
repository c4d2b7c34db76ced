/* See enclosure.h. Each rule writes the error that the result inherits from its operands; rounding
 * is added afterwards. Arithmetic that is evidently exact adds none, so that floor(n/2) or
 * count - 1 of whole numbers stay exact. This file is compiled once per instruction set. */
#include "common/expr/enclosure.h"

#include "common/base/extremes.h"
#include "common/expr/internal.h"
#include "common/expr/op_traits.h"
#include "common/simd/bits.h"
#include <float.h>
#include <math.h>

#define UNIT_ROUNDOFF 0x1p-53
#define PI_ABOVE      3.1415926535897936
/* Covers the rounding errors of the bound itself. */
#define INFLATION (1 + 0x1p-44)

/* The product of two bounds, where an exact zero wins against infinity. */
static inline double multiply_bounds(double x, double y)
{
    const double product = x * y;
    return ((x == 0) | (y == 0)) ? 0 : product;
}

static inline double find_distance(double x, double y)
{
    return x == y ? 0 : fabs(x - y);
}

/* x + e and x - e, rounded outward. */
static inline double step_outward(double x, double e)
{
    return e == 0 || (isinf(x) && !isinf(e)) ? x
           : isinf(e)                        ? e
                                             : x + (e + copysign(DBL_EPSILON * fabs(x), e));
}

/* ---- arithmetic ---- */

/* Whether x has at most 26 significant bits: the product of two such numbers is exact. */
static inline int is_short(double x)
{
    return of_bits(bits_of(x) & ~(uint64_t)0 << 27) == x;
}

static inline int is_power_of_two(double x)
{
    return of_bits(bits_of(x) & ~(uint64_t)0 << 52) == x;
}

/* The rounding error of a sum is found exactly (Knuth's TwoSum). */
static void bound_sum(size_t n, struct enclosure a, struct enclosure b, double sign,
                      const double *f, double *restrict error)
{
    for (size_t i = 0; i < n; i++) {
        const double x = a.value[i], y = sign * b.value[i], part = f[i] - x;
        error[i] = a.error[i] + b.error[i] + fabs((x - (f[i] - part)) + (y - part));
    }
}

static void bound_product(size_t n, struct enclosure a, struct enclosure b, const double *f,
                          double *restrict error)
{
    for (size_t i = 0; i < n; i++) {
        const double x = a.value[i], y = b.value[i];
        const bool is_exact = (is_short(x) & is_short(y)) | is_power_of_two(x) | is_power_of_two(y);
        error[i] = multiply_bounds(fabs(x) + a.error[i], b.error[i]) +
                   multiply_bounds(fabs(y), a.error[i]) +
                   (is_exact ? 0 : UNIT_ROUNDOFF * fabs(f[i]));
    }
}

static void bound_quotient(size_t n, struct enclosure a, struct enclosure b, const double *f,
                           double *restrict error)
{
    for (size_t i = 0; i < n; i++) {
        const double y = b.value[i], gap = fabs(y) - b.error[i];
        const bool is_exact =
            is_power_of_two(y) | (is_short(y) & is_short(f[i]) & (f[i] * y == a.value[i]));
        const double inherited = (a.error[i] + multiply_bounds(fabs(f[i]), b.error[i])) / gap;
        error[i] = gap > 0 ? inherited + (is_exact ? 0 : UNIT_ROUNDOFF * fabs(f[i])) : INFINITY;
    }
}

/* By the mean value theorem, with the slope at the steeper end of the interval. */
static void bound_integer_power(size_t n, struct enclosure a, double power, const double *f,
                                double *restrict error)
{
    double steepest[ENCLOSURE_BLOCK];
    const double lower_power = power - 1;
    for (size_t i = 0; i < n; i++)
        steepest[i] = find_greater(fabs(a.value[i]) + copysign(a.error[i], power), 0);
    node_op_row(NODE_POWI)->value(n, steepest, &lower_power, error);
    for (size_t i = 0; i < n; i++) {
        const bool is_exact = (power > 0) & (fabs(f[i]) < 0x1p52) &
                              (fabs(a.value[i]) + 0x1p52 - 0x1p52 == fabs(a.value[i]));
        error[i] = multiply_bounds(fabs(power) * error[i], a.error[i]) +
                   (is_exact ? 0 : fabs(power) * UNIT_ROUNDOFF * fabs(f[i]));
    }
}

/* ---- functions of one argument ---- */

/* Raises the errors to the distance of f from op(x, y), whose rounding error is included. */
static void include_values(enum node_op op, size_t n, const double *x, const double *y,
                           const double *f, double *restrict error)
{
    const struct expr_op *row = node_op_row(op);
    double other[ENCLOSURE_BLOCK];
    row->value(n, x, y, other);
    for (size_t i = 0; i < n; i++) {
        const double rounding = multiply_bounds(row->units * UNIT_ROUNDOFF, fabs(other[i]));
        error[i] = find_greater(find_distance(other[i], f[i]) + rounding, error[i]);
    }
}

/* For a function that is monotonic, or even and monotonic in |x|: its extremes are at the ends. */
static void bound_by_ends(enum node_op op, size_t n, struct enclosure a, const double *f,
                          double *restrict error)
{
    const bool is_even = op_traits(op)->parity > 0;
    const struct value_range domain =
        is_even ? (struct value_range){0, INFINITY} : op_traits(op)->domain;
    const double rounding = node_op_row(op)->units * UNIT_ROUNDOFF;
    double end[ENCLOSURE_BLOCK];
    for (size_t i = 0; i < n; i++)
        error[i] = 0;
    for (int side = -1; side <= 1; side += 2) {
        for (size_t i = 0; i < n; i++) {
            const double x = is_even ? fabs(a.value[i]) : a.value[i];
            const double moved = step_outward(x, side * a.error[i]);
            end[i] = find_lesser(find_greater(moved, domain.low), domain.high);
        }
        include_values(op, n, end, end, f, error);
    }
    for (size_t i = 0; i < n; i++)
        error[i] += multiply_bounds(rounding, fabs(f[i]));
}

/* Where the error is far below 1 and below the distance from 0 and from the ends of the domain, the
 * slope of a smooth function changes by less than a thousandth within it. */
static void bound_by_slope(enum node_op op, size_t n, struct enclosure a, const double *f,
                           double *restrict error)
{
    const struct expr_op *row = node_op_row(op);
    const struct value_range domain = op_traits(op)->domain;
    const double rounding = row->units * UNIT_ROUNDOFF;
    double slope[ENCLOSURE_BLOCK], unused[ENCLOSURE_BLOCK];
    row->slope(n, a.value, a.value, f, slope, unused);
    for (size_t i = 0; i < n; i++) {
        const double x = a.value[i], e = a.error[i];
        const double room =
            find_lesser(find_lesser(fabs(x), 1), find_lesser(x - domain.low, domain.high - x));
        const double bound = multiply_bounds(1.001 * fabs(slope[i]), e) + rounding * fabs(f[i]);
        error[i] = e <= 0x1p-20 * room ? bound : -1;
    }
    for (size_t i = 0; i < n; i++)
        if (error[i] < 0)
            bound_by_ends(op, 1, (struct enclosure){&a.value[i], &a.error[i]}, &f[i], &error[i]);
}

/* The slope of a sine or cosine follows from its value; its second derivative is at most 1. */
static double bound_wave(double f, double e)
{
    const double slope = sqrt(fabs((1 - f) * (1 + f)) + 16 * UNIT_ROUNDOFF);
    return find_lesser(e * (slope + 0.5 * e), 1 + fabs(f));
}

/* tan y - tan x = sin(y - x) / (cos x cos y) */
static double bound_tangent(double f, double e)
{
    const double cosine = 1 / sqrt(1 + f * f);
    return e == 0 ? 0 : cosine > e ? e / (cosine * (cosine - e)) : INFINITY;
}

/* ---- functions of two arguments ---- */

/* |x|^y is monotonic in each argument, so that its extremes are at the corners. */
static void bound_power(size_t n, struct enclosure a, struct enclosure b, const double *f,
                        double *restrict error)
{
    double x[ENCLOSURE_BLOCK], y[ENCLOSURE_BLOCK], size[ENCLOSURE_BLOCK];
    for (size_t i = 0; i < n; i++) {
        size[i] = fabs(f[i]);
        error[i] = 0;
    }
    for (int corner = 0; corner < 4; corner++) {
        for (size_t i = 0; i < n; i++) {
            const double da = corner & 1 ? a.error[i] : -a.error[i];
            x[i] = find_greater(step_outward(fabs(a.value[i]), da), 0);
            y[i] = step_outward(b.value[i], corner & 2 ? b.error[i] : -b.error[i]);
        }
        include_values(NODE_POW, n, x, y, size, error);
    }
    for (size_t i = 0; i < n; i++) { /* a negative base with a whole exponent decides the sign */
        const bool may_be_negative = a.value[i] < a.error[i] && b.value[i] == floor(b.value[i]);
        if (may_be_negative && (a.error[i] > fabs(a.value[i]) || b.error[i] >= 1))
            error[i] += 2 * size[i];
    }
}

/* The other operand of a minimum or maximum matters as far as it can overtake the chosen one. */
static double bound_choice(double f, double x, double ex, double y, double ey)
{
    const double chosen = f == x ? ex : ey, other = f == x ? ey : ex;
    return isinf(other) ? other : find_greater(other - find_distance(x, y), chosen);
}

static double bound_remainder(double f, double x, double ex, double y, double ey)
{
    const double moved = ex + multiply_bounds(fabs(floor(x / y)), ey);
    const bool may_wrap = moved + ey > 0 && (fabs(f) < moved || fabs(y - f) <= moved + ey);
    const double rounding = (x < 0) != (y < 0) ? UNIT_ROUNDOFF * fabs(f) : 0;
    return may_wrap || fabs(y) <= ey ? fabs(y) + ey : moved + rounding;
}

/* The angle jumps at the origin and across the negative x axis. */
static double bound_angle(double f, double y, double ey, double x, double ex)
{
    const double radius = hypot(x, y), gap = radius - (ex + ey);
    if (ex + ey == 0)
        return 0;
    if (!(gap > 0) || (x < ex && ey > 0 && fabs(y) <= ey))
        return PI_ABOVE + fabs(f);
    return find_lesser((fabs(x) / radius * ey + fabs(y) / radius * ex) / gap, PI_ABOVE + fabs(f));
}

/* The rules that need no further evaluation of the operation. */
static double bound_directly(enum node_op op, double f, double x, double ex, double y, double ey)
{
    const double rounding = 4 * UNIT_ROUNDOFF * fabs(f);
    switch (op) {
    case NODE_SIN:
    case NODE_COS:
        return bound_wave(f, ex) + rounding;
    case NODE_TAN:
        return bound_tangent(f, ex) + rounding;
    case NODE_MIN:
    case NODE_MAX:
        return bound_choice(f, x, ex, y, ey);
    case NODE_MOD:
        return bound_remainder(f, x, ex, y, ey);
    case NODE_HYPOT:
        return ex + ey + rounding;
    case NODE_ATAN2:
        return bound_angle(f, x, ex, y, ey) + rounding;
    default:
        return ex;
    }
}

/* ---- all operations ---- */

static bool is_accurate(double value, double error)
{
    return error <= 0x1p-20 * fabs(value) && !isinf(error);
}

/* Corrects the errors of results that are not finite or have underflowed. */
static void finish_errors(size_t n, struct enclosure a, struct enclosure b, const double *f,
                          double *restrict error)
{
    int64_t is_unusual = 0; /* clang does not vectorise the loop if this flag is 0 or -1 */
    for (size_t i = 0; i < n; i++) {
        error[i] *= INFLATION;
        is_unusual |= ((fabs(f[i]) >= DBL_MIN) & (fabs(f[i]) <= DBL_MAX) & (error[i] >= 0)) ? 0 : 1;
    }
    for (size_t i = 0; i < n && is_unusual != 0; i++) {
        if (isnan(f[i]))
            error[i] = NAN;
        else if (isinf(f[i]) || isnan(error[i]))
            error[i] = is_accurate(a.value[i], a.error[i]) && is_accurate(b.value[i], b.error[i])
                           ? 0
                           : INFINITY;
        else if (fabs(f[i]) < DBL_MIN && f[i] != 0)
            error[i] += 4 * DBL_TRUE_MIN;
    }
}

static void propagate(enum node_op op, size_t n, struct enclosure a, struct enclosure b,
                      const double *f, double *restrict error)
{
    switch (op) {
    case NODE_ADD:
    case NODE_SUB:
        bound_sum(n, a, b, op == NODE_ADD ? 1 : -1, f, error);
        break;
    case NODE_MUL:
        bound_product(n, a, b, f, error);
        break;
    case NODE_DIV:
        bound_quotient(n, a, b, f, error);
        break;
    case NODE_POWI:
        bound_integer_power(n, a, b.value[0], f, error);
        break;
    case NODE_POW:
        bound_power(n, a, b, f, error);
        break;
    case NODE_NEG:
    case NODE_ABS:
    case NODE_SIN:
    case NODE_COS:
    case NODE_TAN:
    case NODE_MIN:
    case NODE_MAX:
    case NODE_MOD:
    case NODE_HYPOT:
    case NODE_ATAN2:
        for (size_t i = 0; i < n; i++)
            error[i] = bound_directly(op, f[i], a.value[i], a.error[i], b.value[i], b.error[i]);
        break;
    default: /* a monotonic function, which has jumps if it needs no rounding */
        (node_op_row(op)->units > 0 ? bound_by_slope : bound_by_ends)(op, n, a, f, error);
        break;
    }
    finish_errors(n, a, b, f, error);
}

ISA_DEFINE(enclosure_kernel) = {propagate};
