#ifndef COMMON_SOLVER_NOISE_INTERVALS_H
#define COMMON_SOLVER_NOISE_INTERVALS_H

#include "common/model/evaluator.h"

/* The ranges of functions of time, by interval arithmetic without directed rounding. The bounds of
 * model/evaluator.h have a midpoint and a radius. They are useless over long intervals, where they
 * cannot show that 1 + exp(u) is positive. */

/* Both ends are NaN where the function is undefined. */
struct value_range {
    double low, high;
};

/* Sets range[n] for each listed node n. The list has no states, and operands come first. */
void intervals_evaluate(const struct model *m, const node_id *list, size_t count,
                        const struct variable_values *parameter, struct value_range time,
                        struct value_range *range);

#endif
