#ifndef COMMON_MODEL_ANALYSIS_JUMP_SEARCH_H
#define COMMON_MODEL_ANALYSIS_JUMP_SEARCH_H

#include "common/model/evaluator.h"

/* Searches an interval for the jumps of a function of one argument, as a struct prime has it
 * (primes.h). Its switches tell where it may jump, and its values tell whether it does, so the
 * spelling of a continuous function does not matter. Immutable, so threads may share it. */

struct jump_search;

/* The argument lies strictly between `low` and `high`, which may be infinite. */
struct jump_interval {
    double low, high;
    double first;  /* its initial value, or NaN */
    bool is_swept; /* it takes all these values; otherwise it may take only some */
};

/* Whether the node is a switch or a table that varies, and at which a function may jump. */
bool jump_search_is_source(const struct expr_graph *g, const struct model_table *table, node_id n);

/* Jumps count only where `gate`, another function of the argument, is not 0. Adds nodes to the
 * model, and borrows it. Returns owned. */
struct jump_search *jump_search_create(struct model *m, node_id function, node_id gate);
void jump_search_destroy(struct jump_search *s);

/* Whether the place of a jump depends on the time or on other variables. */
bool jump_search_has_moving_jumps(const struct jump_search *s);

/* Whether the interval has a jump of over 1e-4 of the function's range. Unless the interval is
 * swept, that is the range between the first value and the jump. The inputs have the parameters and
 * the other variables, all with the stride 0. */
bool jump_search_run(const struct jump_search *s, struct evaluator_inputs in,
                     struct jump_interval interval);

#endif
