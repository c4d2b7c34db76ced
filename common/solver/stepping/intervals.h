#ifndef COMMON_SOLVER_STEPPING_INTERVALS_H
#define COMMON_SOLVER_STEPPING_INTERVALS_H

#include "common/expr/interval.h"
#include "common/model/evaluator.h"
#include "common/solver/stepping/node_list.h"

/* The ranges of functions of time over an interval (expr/interval.h). Both ends of a range are NaN
 * where the function is undefined. */

/* Sets range[n] for each listed node n; operands come first in the list. All variables but the time
 * have the first of their values in `point`. */
void intervals_evaluate(const struct model *m, const struct node_list *list,
                        const struct evaluator_inputs *point, struct value_range time,
                        struct value_range *range);

#endif
