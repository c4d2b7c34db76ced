#include "common/hill/outputs/strip.h"

#include "common/simd/elementary.h"
#include <float.h>
#include <math.h>
#include <string.h>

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

void strip_put(struct strip *strip, size_t j, const double *value, const double *error,
               enum quantity_kind kind)
{
    double *v = strip->value + j * strip->stride, *e = strip->error + j * strip->stride;
    if (kind != QUANTITY_LOG) {
        memcpy(v, value, strip->count * sizeof *v);
        memcpy(e, error, strip->count * sizeof *e);
        return;
    }
    for (size_t k = 0; k < strip->count; k++) /* strip_log, vectorised */
        v[k] = fabs(value[k]);
    elementary_log(strip->count, v, v);
    for (size_t k = 0; k < strip->count; k++)
        e[k] = bound_logarithm(value[k], error[k]) + 2 * DBL_EPSILON * fabs(v[k]);
}
