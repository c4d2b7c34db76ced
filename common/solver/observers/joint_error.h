#ifndef COMMON_SOLVER_OBSERVERS_JOINT_ERROR_H
#define COMMON_SOLVER_OBSERVERS_JOINT_ERROR_H

#include "common/model/evaluator.h"
#include "common/solver/observers/time_average.h"

/* The statistical error of a formula of time averages, such as a variance or a population's rate.
 * The fluctuations of its parts cancel or average out, so adding their errors would give far too
 * much. Instead, their records are combined with the gradient of the formula (the delta method),
 * and the error of that record is enlarged by the terms of higher order.
 *
 * Only averages over the same window are combined. A part that is not stationary keeps its own
 * error. Counts in a sum are *pooled*, and the rule for small counts applies to their total. */

/* An observable in a formula. */
struct joint_part {
    double value, error; /* on its own */
    /* Of a mean or a count. If it is NULL, the remaining members are not used. */
    const struct time_average *record;
    bool is_count;
    struct time_average_scales scales; /* a count needs only the floor, in events */
    double bias;                       /* a further error whose sign is known */
};

struct joint_inputs {
    const struct variable_values *parameter;
    struct joint_part (*describe)(const void *context, size_t observable);
    const void *context;
};

/* Immutable. */
struct joint_formula;

/* Compiles a node of `g`, whose observables are those of `m`. Returns owned, or NULL unless the
 * node is a formula of scalar observables and parameters with several means or counts. */
struct joint_formula *joint_error_create(const struct model *m, const struct expr_graph *g,
                                         node_id root);
void joint_error_destroy(struct joint_formula *f);

/* Returns the error, which may be infinite. */
double joint_error_find(const struct joint_formula *f, const struct joint_inputs *in);

#endif
