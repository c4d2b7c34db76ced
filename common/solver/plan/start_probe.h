#ifndef COMMON_SOLVER_PLAN_START_PROBE_H
#define COMMON_SOLVER_PLAN_START_PROBE_H

#include "common/solver/method/method.h"

/* A reset that is ambiguous at the start (struct event_start) waits for a crossing. That makes
 * sense only if the solution meets its demand (enum start_demand). The *probe* integrates such a
 * point until it does.
 *
 * Each thread has a probe, which sets up its methods when it first needs them. */

struct start_probe;

/* Borrows the problem. Returns owned, or NULL if no reset can be ambiguous. */
struct start_probe *start_probe_create(const struct model_problem *problem, enum isa isa);
void start_probe_destroy(struct start_probe *p);

/* Sets culprit[i] to an event whose demand is not met at point i, and leaves the other entries.
 * Returns as the `solve` of a method does. */
int start_probe_run(struct start_probe *p, const struct point_table *points,
                    const struct model_event **culprit, const struct progress *progress);

#endif
