/* See singularity.h. The order is estimated from the values at two times. Both are far below any
 * scale that a job resolves, so a regularised pole such as 1/(t + 1e-20) passes. */
#include "common/hill/drive/singularity.h"

#include <math.h>

enum { FAR = 100, NEAR = 140 }; /* the times are `to` over 2 to these powers */

#define ORDER_SLACK 1e-6
#define SIGNIFICANT 100.0 /* times its error: (exp(t) - 1 - t)/t^2 is no pole, but cancels */

int singularity_check(struct function *f, double from, double to, double order, struct err *err)
{
    const double t[2] = {ldexp(to, -FAR), ldexp(to, -NEAR)};
    double value[2], error[2], noise[2];
    if (from != 0 || isinf(order) || function_eval(f, 2, t, value, error, noise, NULL) != 0)
        return 0;
    for (int i = 0; i < 2; i++)
        if (!(fabs(value[i]) > SIGNIFICANT * (error[i] + noise[i])))
            return 0;
    if (log2(fabs(value[1] / value[0])) < (order - ORDER_SLACK) * (NEAR - FAR))
        return 0;
    err_set(err, ERR_JOB_REFUSED,
            "the function has a pole at t = 0, so the integration cannot start there");
    return err_hint(err, "start slightly later, for example at t = 1e-6");
}
