#ifndef COMMON_SOLVER_STEPPING_INTERVALS_H
#define COMMON_SOLVER_STEPPING_INTERVALS_H

#include "common/model/evaluator.h"
#include "common/solver/stepping/node_list.h"

/* The ranges of functions of time, by interval arithmetic without directed rounding. The bounds of
 * model/evaluator.h have a midpoint and a radius. They are useless over long intervals, where they
 * cannot show that 1 + exp(u) is positive. */

/* Both ends are NaN where the function is undefined. */
struct value_range {
    double low, high;
};

/* Sets range[n] for each listed node n; operands come first in the list. All variables but the time
 * have the first of their values in `point`. */
void intervals_evaluate(const struct model *m, const struct node_list *list,
                        const struct evaluator_inputs *point, struct value_range time,
                        struct value_range *range);

#endif
