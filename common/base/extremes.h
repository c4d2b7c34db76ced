#ifndef COMMON_BASE_EXTREMES_H
#define COMMON_BASE_EXTREMES_H

#include <math.h>
#include <stddef.h>

/* fmax and fmin without a call: y where either is not a number. */

static inline double find_greater(double x, double y)
{
    return x > y ? x : y;
}

static inline double find_lesser(double x, double y)
{
    return x < y ? x : y;
}

static inline size_t find_min(size_t a, size_t b)
{
    return a < b ? a : b;
}

/* Returns the largest |x[i]|, or 0. It ignores NaN. */
static inline double find_largest_size(const double *x, size_t count)
{
    double most = 0;
    for (size_t i = 0; i < count; i++)
        most = find_greater(fabs(x[i]), most);
    return most;
}

static inline size_t divide_up(size_t n, size_t divisor)
{
    return (n + divisor - 1) / divisor;
}

#endif
