#ifndef COMMON_SOLVER_PLAN_START_PROBE_H
#define COMMON_SOLVER_PLAN_START_PROBE_H

#include "common/solver/plan/joint_run.h"

/* A reset that is ambiguous at the start (struct event_start) waits for a crossing. That makes
 * sense only if the solution meets its demand (enum start_demand). The *probe* integrates such a
 * point until it does. An occurrence may take most of the span, so a joint run looks for it first,
 * if `may_join` allows that.
 *
 * Each thread has a probe, which sets up its methods when it first needs them. */

struct start_probe;

/* Borrows the problem. Returns owned, or NULL if no reset can be ambiguous. */
struct start_probe *start_probe_create(const struct model_problem *problem, enum isa isa,
                                       bool may_join);
void start_probe_destroy(struct start_probe *p);

/* Examines the points without a reason, and sets that of each one whose demand is not met. Such a
 * text is borrowed for the life of the probe. Writes the states for joint_run_conclude. Returns as
 * the `solve` of a method does. */
int start_probe_run(struct start_probe *p, struct point_table *points, enum joint_state *state,
                    const char **reason, const struct progress *progress);

#endif
