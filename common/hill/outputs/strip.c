#include "common/hill/outputs/strip.h"

#include <float.h>
#include <math.h>

/* The error of ln|v|, which has no bound if v may be zero. */
static inline double bound_logarithm(double v, double e)
{
    return e >= fabs(v) ? INFINITY : e / (fabs(v) - e);
}

void strip_log(double *v, double *e, int exponent)
{
    *e = bound_logarithm(*v, *e);
    *v = log(fabs(*v)) + exponent * M_LN2;
    *e += 2 * DBL_EPSILON * fabs(*v);
}

