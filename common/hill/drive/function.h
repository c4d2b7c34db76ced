#ifndef COMMON_HILL_DRIVE_FUNCTION_H
#define COMMON_HILL_DRIVE_FUNCTION_H

#include "common/hill/drive/curve.h"
#include "common/hill/drive/term.h"
#include "common/solver/method/track.h"

/* An expression of t and the variables of y as a function of time. Transparent. */

struct function {
    struct term *term;
    const struct track *background; /* NULL if the job has none */
    bool corrects_time; /* see function_eval_exact */
};

void function_fini(struct function *f);

/* A curve_fn of a struct function. */
[[nodiscard]] int function_eval(void *arg, size_t n, const double *t, double *value, double *error,
                                double *noise, struct err *err);

/* A curve_exact_fn, for up to GAUSS_MAX times. The variables of y are read at the exact times.
 * With `corrects_time`, the expression's own dependence on t is corrected to first order; its noise
 * stays, because the expression rounds multiples of t. */
[[nodiscard]] int function_eval_exact(void *arg, size_t n, const double *t, const double *low,
                                      double *value, double *error, double *noise, struct err *err);

#endif
