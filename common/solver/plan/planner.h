#ifndef COMMON_SOLVER_PLAN_PLANNER_H
#define COMMON_SOLVER_PLAN_PLANNER_H

#include "common/solver/method/method.h"

/* The planner: the only code that knows all methods and compares them. Its choice depends on the
 * problem alone, so every machine makes the same one. */

#define PLANNER_METHODS 4

struct method_choice {
    struct estimate estimate[PLANNER_METHODS]; /* of every method, chosen or not */
    size_t count, chosen;
};

/* `reference` is that of struct sweep_spec. */
struct method_choice planner_choose(const struct ivp *ivp, const struct method *reference);

/* Sets up the reducers for a method that does not compute reductions itself. *chain must be zero,
 * and needs reducer_chain_fini even after a failure. */
int planner_add_reducers(const struct reducer_problem *problem, struct reducer_chain *chain,
                         struct err *err);

/* Returns whether the reductions need no Taylor steps, given enough points. */
bool planner_has_fast_reducer(const struct sweep_spec *spec);

/* An equation in Hill's form can also be solved over one period, or integrated as it was written.
 * Returns the formulations in the order in which they are to be tried, until one can be set up.
 * They borrow from spec. */
enum { PLANNER_FORMULATIONS = 3 };
size_t planner_formulations(const struct sweep_spec *spec,
                            struct sweep_spec out[PLANNER_FORMULATIONS]);

#endif
