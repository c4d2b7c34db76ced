#ifndef COMMON_SOLVER_PLAN_JUMP_CHECK_H
#define COMMON_SOLVER_PLAN_JUMP_CHECK_H

#include "common/model/analysis/jump_finder.h"
#include "common/solver/method/method.h"

/* Keeps the points that pass a jump of a function with a prime from the methods. Each thread has a
 * check, which sets up its probe when it first meets a suspect (model/analysis/jump_finder.h). */

struct jump_check;

/* Borrows both. `may_join` allows a joint run (joint_run.h). Returns owned. */
struct jump_check *jump_check_create(const struct jump_finder *finder,
                                     const struct model_problem *problem, enum isa isa,
                                     bool may_join);
void jump_check_destroy(struct jump_check *c);

/* Fails these points. Solves the others with `next`, and returns as it does. */
[[nodiscard]] int jump_check_solve(struct jump_check *c, struct point_solver next,
                                   struct point_table *points, const struct progress *progress);

#endif
