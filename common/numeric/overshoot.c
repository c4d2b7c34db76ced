/* See overshoot.h. A trough is judged as a peak of the negated samples. */
#include "common/numeric/overshoot.h"

#include <float.h>
#include <math.h>

/* A piece may pass its samples by these shares of the table's range, ... */
#define RANGE_SHARE      0.01
#define PEAK_RANGE_SHARE 0.1  /* around a peak */
#define SIGN_RANGE_SHARE 1e-3 /* beyond 0, as a curve that touches 0 needs */

/* ... and by this share of the sample, or around a peak by these shares of the piece's width times
 * the lesser slope beside it. A parabola needs at most a quarter. */
#define SAMPLE_SHARE    0.1
#define PEAK_RISE_SHARE 0.5
#define SIGN_RISE_SHARE 0.005

struct extent overshoot_find_extent(const double *sample, size_t count)
{
    struct extent e = {INFINITY, -INFINITY};
    for (size_t k = 0; k < count; k++)
        e = (struct extent){fmin(e.low, sample[k]), fmax(e.high, sample[k])};
    return e;
}

double overshoot_find_rise(struct cubic p, double width, double sign)
{
    const double q = -(p.c + copysign(sqrt(fmax(p.c * p.c - 3 * p.b * p.d, 0)), p.c));
    const double place[] = {width, p.d != 0 ? q / (3 * p.d) : 0, q != 0 ? p.b / q : 0};
    double rise = 0;
    for (const double *x = place; x < place + 3; x++)
        if (*x >= 0 && *x <= width)
            rise = fmax(rise, sign * *x * (p.b + *x * (p.c + *x * p.d)));
    return rise;
}

double overshoot_find_allowance(double sample, struct extent table)
{
    return fmin(SAMPLE_SHARE * fabs(sample), RANGE_SHARE * (table.high - table.low));
}

/* Returns the value that sign*w may reach in interval k. An end of the table may hide a peak, but
 * it may also be the smallest part of a table that spans decades. */
static double find_ceiling(const struct knots *p, size_t k, struct extent table, double sign)
{
    const double *t = p->t + k, *w = p->w + k, range = table.high - table.low;
    const double top = fmax(sign * w[0], sign * w[1]);
    const double ordinary = top + overshoot_find_allowance(top, table);
    const double before = k > 0 ? sign * (w[0] - w[-1]) / (t[0] - t[-1]) : INFINITY;
    const double after = k + 2 < p->n ? sign * (w[1] - w[2]) / (t[2] - t[1]) : INFINITY;
    const double rise = (t[1] - t[0]) * fmin(before, after);
    if (rise <= 0)
        return ordinary;
    double excess = fmin(PEAK_RISE_SHARE * rise, PEAK_RANGE_SHARE * range);
    if (k == 0 || k + 2 == p->n)
        excess = fmin(excess, SAMPLE_SHARE * fabs(top));
    const double peak = fmax(ordinary, top + excess);
    const bool has_one_sign = fmax(sign * table.low, sign * table.high) <= 0;
    return has_one_sign ? fmin(peak, fmin(SIGN_RISE_SHARE * rise, SIGN_RANGE_SHARE * range)) : peak;
}

bool overshoot_occurs(const struct knots *p, size_t k, struct cubic piece, struct extent table)
{
    const double rounding = 16 * DBL_EPSILON * (fabs(p->w[k]) + fabs(p->w[k + 1]));
    bool occurs = false;
    for (int sign = -1; sign <= 1; sign += 2)
        occurs |= sign * p->w[k] + overshoot_find_rise(piece, p->t[k + 1] - p->t[k], sign) >
                  find_ceiling(p, k, table, sign) + rounding;
    return occurs;
}
