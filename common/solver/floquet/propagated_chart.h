#ifndef COMMON_SOLVER_FLOQUET_PROPAGATED_CHART_H
#define COMMON_SOLVER_FLOQUET_PROPAGATED_CHART_H

#include "common/solver/floquet/findings.h"
#include "common/solver/floquet/fundamental.h"
#include "common/solver/floquet/propagation.h"

/* Solves points of the grid from the monodromy matrices of a propagator, which serves one real
 * oscillator. One thread's workspace. */

struct propagated_chart;

/* Sets up *p if the problem qualifies. Borrows the other arguments. */
void propagated_chart_plan(struct propagation *p, const struct transition_method *method,
                           const struct fundamental *f);

/* Borrows all; returns owned. */
struct propagated_chart *propagated_chart_create(const struct propagation *p,
                                                 struct fundamental_work *fundamental,
                                                 struct findings *findings, enum isa isa);
void propagated_chart_destroy(struct propagated_chart *w);

/* Passes over the points with is_solved[i]. Sets that for those that it has solved, and adds their
 * number to progress->done. Returns -1 if the progress callback stopped it. */
[[nodiscard]] int propagated_chart_solve(struct propagated_chart *w, struct point_table *t,
                                         bool *is_solved, struct progress *progress);

#endif
