#ifndef COMMON_SOLVER_PLAN_ATOL_REPETITION_H
#define COMMON_SOLVER_PLAN_ATOL_REPETITION_H

#include "common/solver/method/method.h"

/* Under global control, an absolute tolerance must not cost a point or its error. A point that it
 * may have ruined (method/atol_watch.h) is solved once more without it, whatever the method. The
 * first result stands unless the second one is reliable.
 *
 * Each thread sets up the methods for that when it first needs them. Zeros are a new workspace. */

struct atol_repetition {
    struct model *model; /* without the atol */
    void *shared, *workspace;
};

void atol_repetition_fini(struct atol_repetition *r, const struct model_problem *problem);

/* Solves the points with `next`, which has the methods of the problem, and then repeats the
 * ruined ones. Returns as the `solve` of a method does. */
int atol_repetition_solve(struct atol_repetition *r, const struct model_problem *problem,
                          struct point_solver next, enum isa isa, struct point_table *points,
                          const struct progress *progress);

#endif
