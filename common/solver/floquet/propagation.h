#ifndef COMMON_SOLVER_FLOQUET_PROPAGATION_H
#define COMMON_SOLVER_FLOQUET_PROPAGATION_H

#include "common/solver/interpolation/runs.h"
#include "common/solver/method/transition.h"

/* Takes the matrices of a grid from a source of transition matrices, run by run. The planes of the
 * grid are the slices of that source. */

/* Immutable; transparent. Zeros are valid, and mean that there is no source. */
struct propagation {
    const struct transition_method *method;
    void *shared;
    struct plane plane;
};

/* Borrows the problem and the method. `m` has the equations, and the parameters of the problem.
 * Those in the bit set `fixed` must be constant on a slice. */
void propagation_init(struct propagation *p, const struct transition_method *method,
                      const struct model_problem *problem, const struct model *m, uint64_t fixed);
void propagation_fini(struct propagation *p);

/* Returns the cost of a point with its part of the setup, relative to that of its integration. */
double propagation_estimate_share(const struct propagation *p);

/* A typical time for a source that exists. For reports only. */
double propagation_point_cost_ns(const struct propagation *p);

/* As runs_find, but the runs of a slice are consecutive. */
struct run *propagation_list_runs(const struct propagation *p, const struct point_table *t);

/* One thread's workspace, which keeps its slices for later tables. */
struct propagation_work;

/* Borrows p; returns owned. */
struct propagation_work *propagation_work_create(const struct propagation *p, enum isa isa);
void propagation_work_destroy(struct propagation_work *w);

/* Turns to the slice of a run, whose span must always be the same. Returns false if the points of
 * that slice must be integrated. */
[[nodiscard]] bool propagation_turn(struct propagation_work *w, const struct run *run,
                                    const struct transition_span *span);

/* Propagates a run of that slice. Each lane then has the position of its number in the run. */
void propagation_solve(struct propagation_work *w, const struct run *run);
void propagation_read(struct propagation_work *w, size_t duration, struct transition_matrices *out);

#endif
