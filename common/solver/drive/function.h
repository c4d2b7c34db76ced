#ifndef COMMON_SOLVER_DRIVE_FUNCTION_H
#define COMMON_SOLVER_DRIVE_FUNCTION_H

#include "common/expr/formula.h"
#include "common/solver/drive/y_solution.h"

/* An expression of t and the variables of y as a function of time. Transparent. */

struct function {
    struct expr *expr;
    const struct y_solution *solution; /* without variables when the job has no y */
    size_t hint;
    bool corrects_time; /* see function_eval_exact */
};

/* Compiles a formula of t and the solution's variables; on failure err has the path. */
int function_compile(struct function *f, const struct formula *formula,
                     struct formula_bindings bindings, const char *path, struct err *err);
void function_fini(struct function *f);

/* Returns the value of a formula that depends on no variable but those of the bindings, else NaN. */
double function_constant(const struct formula *formula, struct formula_bindings bindings);

/* Whether samples that resolve its arguments show all of an expression: sums, sines and low powers
 * have no peaks that lie between them. */
int function_shows_all(const struct expr *e);

/* A curve_fn of a struct function. */
int function_eval(void *arg, size_t n, const double *t, double *value, double *error, double *noise,
                  struct err *err);

/* A curve_exact_fn, for up to GAUSS_MAX times. The variables of y are read at the exact times
 * wherever their rounding would matter. With `corrects_time`, the expression's own dependence on t
 * is corrected to first order; its noise stays, because the expression rounds multiples of t. */
int function_eval_exact(void *arg, size_t n, const double *t, const double *low, double *value,
                        double *error, double *noise, struct err *err);

#endif
