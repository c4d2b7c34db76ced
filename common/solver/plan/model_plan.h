#ifndef COMMON_SOLVER_PLAN_MODEL_PLAN_H
#define COMMON_SOLVER_PLAN_MODEL_PLAN_H

#include "common/solver/method/method.h"
#include "common/solver/method/summary.h"

/* The methods that compute the observables of a model, chosen and set up. A model plan has no
 * slices: it solves points with any values of all parameters. It is immutable, and may be read by
 * any number of threads, each with a model_solver of its own. */

struct model_plan;
struct transition_method;

/* Borrows the model, and copies the array of its grid's axes, [parameter_count], whose values it
 * borrows. `reference` may be NULL; otherwise it integrates all trajectories. Errors are
 * ERR_JOB_REFUSED. *out is returned owned. */
[[nodiscard]] int model_plan_create(const struct model *m, const struct model_axis *axis,
                                    const struct method *reference, struct model_plan **out,
                                    struct err *err);
void model_plan_destroy(struct model_plan *plan);

/* Offers the plan a source of transition matrices for its grid, before it has any solver. The plan
 * may be NULL. */
void model_plan_borrow_propagator(struct model_plan *plan,
                                  const struct transition_method *propagator);

const struct model_problem *model_plan_problem(const struct model_plan *plan);

/* Whether all points get their values from powers of the monodromy matrix. */
bool model_plan_takes_powers(const struct model_plan *plan);

/* The expected time per point on this machine. `is_alone` is as in struct point_table. */
double model_plan_point_cost_ns(const struct model_plan *plan, bool is_alone);
struct plan_summary model_plan_summary(const struct model_plan *plan, bool is_alone);

struct model_solver;

/* Borrows the plan; returns owned. */
struct model_solver *model_solver_create(const struct model_plan *plan, enum isa isa);
void model_solver_destroy(struct model_solver *s);

/* Computes all observables of the table's points. Returns -1 if progress->yield stopped it. */
int model_solver_run(struct model_solver *s, struct point_table *points,
                     const struct progress *progress);

/* How most points of a linear chart avoid their integration. It depends on the problem alone. */
struct chart_forecast {
    double share;       /* of the cost of integrating them */
    const char *method; /* static; NULL if they are integrated */
    bool is_first;      /* no other method precedes it */
};
struct chart_forecast model_plan_forecast_chart(const struct model_plan *plan);
/* Whether that method is PROPAGATOR_NAME. */
bool model_plan_composes_maps(const struct model_plan *plan);
/* A quick test of whether it could be. */
bool model_plan_is_linear_chart(const struct model_plan *plan);

#endif
