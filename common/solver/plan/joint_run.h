#ifndef COMMON_SOLVER_PLAN_JOINT_RUN_H
#define COMMON_SOLVER_PLAN_JOINT_RUN_H

#include "common/solver/method/method.h"

/* A check that integrates a point before the methods do would almost double its cost. A *joint run*
 * solves the job and the observables of the check in one integration. It can only clear a point, so
 * the check must still probe the others. Each thread has its own. */

struct joint_run;

/* Whether one integrator computes all the model's observables, and needs its whole span for them.
 */
bool joint_run_suits(const struct model *m);

/* Takes the model, which is a copy of the problem's with further observables of length 1. Borrows
 * the problem. Returns owned. */
struct joint_run *joint_run_create(const struct model_problem *problem, struct model *model,
                                   enum isa isa);
void joint_run_destroy(struct joint_run *j);

/* What has become of a point. */
enum joint_state { JOINT_UNSOLVED, JOINT_SELECTED, JOINT_SOLVED, JOINT_CLEARED };

struct joint_judge {
    /* Point k of the table, which has the further observables, is the caller's point `original`. */
    bool (*clears)(const void *arg, const struct point_table *t, size_t k, size_t original);
    const void *arg;
};

/* Solves the points whose state is JOINT_SELECTED, and reports only those that it clears. A state
 * becomes JOINT_UNSOLVED if the methods refuse the model, if the table borrows its series, or if a
 * further observable may have limited the point. Returns as the `solve` of a method does. */
[[nodiscard]] int joint_run_solve(struct joint_run *j, struct joint_judge judge,
                                  struct point_table *points, enum joint_state *state,
                                  const struct progress *progress);

/* Returns the progress after the points that a joint run has solved. */
struct progress joint_run_advance(const struct progress *progress, const enum joint_state *state,
                                  size_t count);

/* Ends a check. A point fails if it has a reason, which may be nullptr. `next` solves the others,
 * unless a joint run has done so. Returns as it does. */
[[nodiscard]] int joint_run_conclude(struct point_solver next, struct point_table *points,
                                     const enum joint_state *state, const char *const *reason,
                                     const struct progress *progress);

#endif
