#ifndef COMMON_HILL_DRIVE_SINGULARITY_H
#define COMMON_HILL_DRIVE_SINGULARITY_H

#include "common/hill/drive/function.h"

/* Poles at the initial time t = 0. Elsewhere a pole shows as segments that are as short as the
 * rounding of t, but doubles are arbitrarily dense near 0. */

/* Refuses a function on [from, to] if from is 0 and the function grows there like t^-order or
 * faster. */
[[nodiscard]] int singularity_check(struct function *f, double from, double to, double order,
                                    struct err *err);

#endif
