#ifndef COMMON_EXECUTOR_POSTPONEMENT_H
#define COMMON_EXECUTOR_POSTPONEMENT_H

#include "common/executor/early_results.h"
#include "common/solver/plan/model_plan.h"

/* Searches and nested results finish their points in groups, so a slow point would keep the others
 * from being stored. Such a group is stopped early and solved again without its slow points, which
 * follow at the end of the batch. No result changes.
 *
 * This happens only if the caller reports its processor time to early_results_charge. */

/* As model_solver_run, for the table of a batch that has begun. */
int postponement_solve(struct early_batch *batch, struct model_solver *solver,
                       const struct progress *progress);

#endif
