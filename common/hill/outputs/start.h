#ifndef COMMON_HILL_OUTPUTS_START_H
#define COMMON_HILL_OUTPUTS_START_H

#include "common/model/hill_form/slice.h"
#include "common/model/evaluator.h"

/* The initial conditions z and z' of a slice, as functions of its inner axes. Transparent and
 * immutable. */
struct start {
    struct evaluator *evaluator;
    bool uses[2]; /* by HILL_Q and HILL_A */
    bool is_constant;
    double value[2]; /* if they are constant */
};

void start_init(struct start *s, const struct hill_slice *slice);
void start_fini(struct start *s);

/* Writes value[row][i], and its rounding error unless `error` is NULL, at the points (q[i], a[i]).
 */
void start_evaluate(const struct start *s, size_t count, const double *q, const double *a,
                    double *const *value, double *const *error);

#endif
