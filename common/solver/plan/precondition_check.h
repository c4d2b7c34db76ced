#ifndef COMMON_SOLVER_PLAN_PRECONDITION_CHECK_H
#define COMMON_SOLVER_PLAN_PRECONDITION_CHECK_H

#include "common/solver/plan/start_probe.h"

/* Keeps the points that violate a precondition (model/analysis/preconditions.h) from the methods.
 * Immutable after its initialisation, so threads may share it. */

struct precondition_check {
    struct model *model; /* NULL if no point can violate any */
    struct evaluator *evaluator;
};

void precondition_check_init(struct precondition_check *c, const struct model_problem *problem);
void precondition_check_fini(struct precondition_check *c);

/* Fails these points, and those that the probe rejects, which may be NULL. Solves the others with
 * `next`, and returns as it does. */
int precondition_check_solve(const struct precondition_check *c, struct start_probe *probe,
                             struct point_solver next, struct point_table *points,
                             const struct progress *progress);

#endif
