/* See peak.h. The argument is interpolated by the barycentric formula (J.-P. Berrut and L. N.
 * Trefethen, SIAM Review 46 (2004) 501). */
#include "common/hill/drive/peak.h"

#include <math.h>

#define VISIBLE   8.0   /* a sample that is at most this far from the peak's argument shows it */
#define UNDERFLOW 750.0 /* exp(-x) is 0 beyond it */

enum { SEARCH_STEPS = 40, PLACES = PEAK_NODES + 2 };

struct interpolant {
    const double *node, *value;
    double weight[PEAK_NODES];
};

static double interpolate(const struct interpolant *p, double x)
{
    double sum = 0, weights = 0;
    for (int i = 0; i < PEAK_NODES; i++) {
        if (x == p->node[i])
            return p->value[i];
        const double weight = p->weight[i] / (x - p->node[i]);
        sum += weight * p->value[i];
        weights += weight;
    }
    return sum / weights;
}

/* The minimum of sign * p between two places, by ternary search. */
static double find_minimum(const struct interpolant *p, double sign, double from, double to)
{
    for (int i = 0; i < SEARCH_STEPS; i++) {
        const double left = from + 0.45 * (to - from), right = from + 0.55 * (to - from);
        if (sign * interpolate(p, left) < sign * interpolate(p, right))
            to = right;
        else
            from = left;
    }
    return sign * interpolate(p, 0.5 * (from + to));
}

/* The smallest absolute value of the interpolant on [from, to]. */
static double find_nearest(const struct interpolant *p, double from, double to)
{
    const double sign = copysign(1, p->value[0]);
    const bool increases = (p->node[1] > p->node[0]) == (to > from);
    double x[PLACES], size[PLACES], nearest = INFINITY;
    for (int i = 0; i < PLACES; i++) {
        const bool is_end = i == 0 || i == PLACES - 1;
        x[i] = !is_end ? p->node[i - 1] : (i == 0) == increases ? from : to;
        size[i] = sign * interpolate(p, x[i]);
        nearest = fmin(nearest, size[i]);
    }
    for (int i = 0; i < PLACES && nearest > 0; i++) {
        const int before = i > 0 ? i - 1 : i, after = i < PLACES - 1 ? i + 1 : i;
        const double rise = fmax(size[before], size[after]) - size[i];
        if (size[i] <= fmin(size[before], size[after]) && rise > 1)
            nearest = fmin(nearest, find_minimum(p, sign, x[before], x[after]));
    }
    return fmax(nearest, 0);
}

bool peak_is_hidden(double from, double to, const double node[PEAK_NODES],
                    const double argument[PEAK_NODES])
{
    struct interpolant p = {.node = node, .value = argument};
    double sampled = INFINITY;
    for (int i = 0; i < PEAK_NODES; i++)
        sampled = fmin(sampled, fabs(argument[i]));
    if (!(sampled > VISIBLE && isfinite(sampled)))
        return false;
    for (int i = 0; i < PEAK_NODES; i++) {
        double product = 1;
        for (int j = 0; j < PEAK_NODES; j++)
            product *= j != i ? node[i] - node[j] : 1;
        p.weight[i] = 1 / product;
    }
    const double nearest = find_nearest(&p, from, to);
    return nearest < UNDERFLOW && sampled - nearest > VISIBLE;
}
