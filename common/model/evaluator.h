#ifndef COMMON_MODEL_EVALUATOR_H
#define COMMON_MODEL_EVALUATOR_H

#include "common/model/model.h"

/* Evaluates nodes of a model for many values of its variables, with error bounds. A bound encloses
 * the effect of the inputs' errors and of rounding, as in interval arithmetic: it covers a jump
 * within the uncertainty of an argument, and is infinite next to a pole. Every result depends on
 * its own inputs alone. Immutable, so threads may share it. */

/* The values of one variable: number i is value[i * stride], so a stride of 0 repeats one value. */
struct variable_values {
    const double *value;
    const double *error; /* NULL: exact */
    size_t stride;
};

/* Arrays by index. Variables that the nodes do not use are not read. */
struct evaluator_inputs {
    struct variable_values time;
    const struct variable_values *state, *parameter, *observable;
};

struct evaluator;

/* Both return owned, and borrow the graph's matrices. The first also borrows the tables of the
 * model; the second allows no tables. */
struct evaluator *evaluator_create(const struct model *m, const node_id *nodes, size_t count);
struct evaluator *evaluator_create_for_graph(const struct expr_graph *g, const node_id *nodes,
                                             size_t count);
void evaluator_destroy(struct evaluator *e);

/* Writes value[j][i] and error[j][i] of node j, for i < n. `error` may be NULL. */
void evaluator_run(const struct evaluator *e, const struct evaluator_inputs *in, size_t n,
                   double *const *value, double *const *error);

/* Arrays for the first-order behaviour of a node. All but `value` may be NULL. */
struct linearisation {
    double *value;
    double *rounding; /* the effect of one rounding error in each operation */
    double *by_time;
    double *const *by_state; /* [state_count] */
    size_t state_count;      /* at most LINEARISATION_STATES_MAX */
};

enum { LINEARISATION_STATES_MAX = 15 };

/* Differentiates the first node in forward mode, for exact inputs and without tables or supplied
 * terms. At a kink the result is the derivative from the right, and a jump contributes nothing. */
void evaluator_linearise(const struct evaluator *e, const struct evaluator_inputs *in, size_t n,
                         const struct linearisation *out);

#endif
