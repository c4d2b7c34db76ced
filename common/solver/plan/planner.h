#ifndef COMMON_SOLVER_PLAN_PLANNER_H
#define COMMON_SOLVER_PLAN_PLANNER_H

#include "common/solver/method/method.h"
#include "common/solver/method/model_method.h"

/* The planner. planner.c has the table of all methods, and is the only code that names one. It
 * chooses the methods of a model plan and of a slice; route.h chooses between those two ways. Every
 * choice depends on the problem alone, so every machine makes the same one. */

enum { PLANNER_METHODS_MAX = 16 }; /* rows of the table */

/* ---- models ---- */

/* The methods that compute the observables of a model, set up, in the order in which they run. */
struct model_chain {
    const struct model_method *method[PLANNER_METHODS_MAX];
    void *shared[PLANNER_METHODS_MAX];
    size_t count;
};

/* The method that accepts every model. */
const struct model_method *planner_integrator(void);

/* Sets problem->integrator, and borrows the problem for the life of the chain. `reference` may be
 * NULL; otherwise it integrates all trajectories. *chain must be zero. After a failure it holds the
 * methods that were set up before. */
int planner_add_model_methods(struct model_problem *problem, const struct method *reference,
                              struct model_chain *chain, struct err *err);

/* ---- slices ---- */

struct method_choice {
    struct estimate estimate[PLANNER_METHODS_MAX]; /* of every method, chosen or not */
    size_t count, chosen;
};

/* `reference` is that of struct sweep_spec. */
struct method_choice planner_choose(const struct ivp *ivp, const struct method *reference);

/* Returns whether the reductions need no Taylor steps, given enough points. */
bool planner_expects_extrema(const struct sweep_spec *spec);

/* The same for a method that has been set up. */
bool planner_finds_extrema(const struct method *method, const void *shared);

/* An equation in Hill's form whose drive has a period that the job does not state is cheapest
 * to solve over that period, if its outputs span enough periods. Returns whether that is so, and
 * then sets *out to this formulation, which borrows from spec. */
bool planner_prefers_period(const struct sweep_spec *spec, struct sweep_spec *out);

/* The same for a nonlinear background whose period is not preferred, because the job starts late.
 * That formulation still serves if the whole span is too long. */
bool planner_has_late_orbit(const struct sweep_spec *spec, struct sweep_spec *out);

/* The converse: returns whether a stated period, which no output needs, is better ignored, and then
 * sets *out to the formulation over the whole span. */
bool planner_prefers_span(const struct sweep_spec *spec, struct sweep_spec *out);

/* Returns segments_max for the spec of a slice: more than a curve may always have if so many points
 * share the drive that the model plan would take longer, else 0. */
size_t planner_limit_segments(const struct sweep_spec *spec);

/* The Hill methods keep polynomials for each output time. Beyond this number of times they take
 * tens of megabytes, and each time costs more. */
enum { PLANNER_SHORT_SERIES = 16384 };

/* An equation in Hill's form can also be solved over one period, or integrated as it was written.
 * Returns the formulations in the order in which they are to be tried, until one can be set up.
 * They borrow from spec. */
enum { PLANNER_FORMULATIONS = 3 };
size_t planner_formulations(const struct sweep_spec *spec,
                            struct sweep_spec out[PLANNER_FORMULATIONS]);

#endif
