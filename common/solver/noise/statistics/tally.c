/* See tally.h. */
#include "common/solver/noise/statistics/tally.h"

#include "common/base/extremes.h"
#include <math.h>

/* Relative. The mean over time of a constant differs between paths by its rounding errors. */
#define ROUNDING 1e-12

#define WIDENING_MAX 6.0 /* of an error; it is reached only with a few hundred paths */

static double choose_shift(const double *fine)
{
    const double typical = fine[1] == fine[2] || fine[1] == fine[3] ? fine[1] : fine[0];
    return isfinite(typical) ? typical : 0;
}

void tally_add(struct tally *t, const double *fine, const double *coarse, size_t paths)
{
    struct tally sum = *t; /* the compiler can keep a copy in registers */
    if (sum.count == 0)
        sum.shift = choose_shift(fine);
    sum.count += (double)paths;
    for (size_t k = 0; k < paths; k++) {
        const double x = fine[k] - sum.shift, d = fine[k] - coarse[k];
        if (!isfinite(d)) {
            sum.is_incomplete = true;
            continue;
        }
        sum.x += x;
        sum.xx += x * x;
        sum.d += d;
        sum.dd += d * d;
        sum.xd += x * d;
        sum.others += fabs(x) > ROUNDING * fabs(sum.shift);
        sum.least = find_lesser(x, sum.least);
        sum.most = find_greater(x, sum.most);
        sum.difference_max = find_greater(fabs(d), sum.difference_max);
    }
    *t = sum;
}

struct moments tally_find_moments(const struct tally *t)
{
    const double n = t->count, x = t->x / n, d = t->d / n;
    return (struct moments){.mean = t->shift + x,
                            .variance = find_greater(0, t->xx - x * t->x) / (n - 1),
                            .difference = d,
                            .difference_variance = find_greater(0, t->dd - d * t->d) / (n - 1),
                            .covariance = (t->xd - x * t->d) / (n - 1),
                            .reach = find_greater(t->most - x, x - t->least)};
}

/* A sample that misses the long tail of a one-sided distribution, as that of a variance, has too
 * small a mean and too small a spread at once. So the confidence interval is formed for the
 * logarithm of the distance from the short end. This hardly changes a small error. It does not
 * apply to a probability or a rare event, whose reach is known. */
static double widen_for_tail(const struct tally *t, struct moments m, double error)
{
    const double distance = t->most - t->least - m.reach, ratio = error / distance;
    const bool has_two_values = m.variance >= distance * m.reach; /* Bhatia and Davis's bound */
    if (t->others < t->count / 2 || has_two_values || !(ratio > 0))
        return error;
    return find_lesser(distance * expm1(ratio), WIDENING_MAX * error);
}

double tally_find_error(const struct tally *t, double share, double least_reach)
{
    const double n = t->count;
    struct moments m = tally_find_moments(t);
    m.reach = fmax(m.reach, least_reach);
    const double far_variance =
        find_greater(0, m.variance + share * (2 * m.covariance + share * m.difference_variance));
    const double near_error = STANDARD_ERRORS * sqrt(m.variance / n);
    const double far_error = STANDARD_ERRORS * sqrt(far_variance / n) + share * fabs(m.difference);
    const double sampling_error = widen_for_tail(t, m, near_error + UNSEEN_PATHS * m.reach / n);
    const double error = sampling_error + find_greater(0, far_error - near_error);
    return isnan(error) ? INFINITY : error;
}
