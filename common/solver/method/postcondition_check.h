#ifndef COMMON_SOLVER_METHOD_POSTCONDITION_CHECK_H
#define COMMON_SOLVER_METHOD_POSTCONDITION_CHECK_H

#include "common/solver/method/point_table.h"

/* Fails the solved points that violate a postcondition of their model. Whoever evaluates the
 * outputs of a table calls it first. */

/* Returns an owned evaluator for the next function; NULL if the model has no postconditions. */
struct evaluator *postcondition_check_compile(const struct model *m);

void postcondition_check_run(struct evaluator *check, struct point_table *points);

#endif
