#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_H

#include "common/solver/method/batch.h"
#include "common/solver/method/ivp.h"
#include "common/solver/taylor/ode.h"

/* The Taylor integrator (ode.h) applied to an initial value problem: what the method and the
 * reducer of method.h have in common. */

struct integrator {
    const struct ivp *ivp;
    const struct outputs *outputs; /* those of ivp, or its reductions alone */
    struct ode *ode;
    double point_ns; /* as measured by integrator_tune; 0 before */
};

/* Borrows ivp and outputs. */
int integrator_init(struct integrator *in, const struct ivp *ivp, const struct outputs *outputs,
                    const struct sweep_spec *spec, struct err *err);
void integrator_fini(struct integrator *in);

/* Chooses the local tolerance from trial points, so that most points of the grid need one attempt.
 * With needs_easy_points, returns false unless they show that nearly all points readily meet the
 * tolerance. */
bool integrator_tune(struct integrator *in, bool needs_easy_points);

/* The expected time per point, from the number of steps of trial points. */
double integrator_point_cost_ns(const struct integrator *in);

struct integrator_workspace {
    const struct integrator *integrator;
    struct ode_work *work;
    struct ode_batch *batch;
    double q[ODE_BATCH], a[ODE_BATCH]; /* the parameter values of the batch */
};

struct integrator_workspace *integrator_workspace_create(const struct integrator *in, enum isa isa);
void integrator_workspace_destroy(struct integrator_workspace *w);

/* Solves the points (w->q[i], w->a[i]), i < count, into w->batch. Returns -1 if yield stopped it.
 */
int integrator_solve(struct integrator_workspace *w, size_t count, const struct progress *progress);

#endif
