#ifndef COMMON_SOLVER_FLOQUET_LATE_VALUES_H
#define COMMON_SOLVER_FLOQUET_LATE_VALUES_H

#include "common/solver/floquet/late_problem.h"
#include "common/solver/interpolation/node_store.h"

/* The values of a linear periodic system after many periods, from the integration of one. By
 * Floquet's theorem, x(t0 + N P + r) = F(r) M^N x(t0), where F is the fundamental matrix and
 * M = F(P). On a grid, both are interpolated where that is accurate enough. One thread's workspace.
 */

#define LATE_VALUES_NAME "powers of the monodromy matrix"

struct late_values;

/* Borrows the problem, and a store for the nodes of its interpolation. Returns owned. */
struct late_values *late_values_create(const struct late_problem *p, struct node_store *nodes,
                                       enum isa isa);
void late_values_destroy(struct late_values *w);

/* Computes the observables of the trajectory. It passes a point to the method if the whole span is
 * cheaper or much more accurate, or to find why the point fails. */
int late_values_solve(struct late_values *w, const struct method *method, void *workspace,
                      struct point_table *points, const struct progress *progress);

#endif
