#ifndef COMMON_SOLVER_FLOQUET_DERIVED_H
#define COMMON_SOLVER_FLOQUET_DERIVED_H

#include "common/solver/method/method.h"

/* A model that is derived from the problem's, with further parameters, and that the problem's
 * integrator solves to machine precision from the initial time to one end time. Transparent. */

struct derived {
    struct model *model;
    struct model_axis *axis;
    struct model_problem problem;
    void *shared; /* the integrator's */
};

/* Starts with a copy of m that has no events, observables or outputs. If it is autonomous, it
 * starts at t = 0, where times have the most digits. */
void derived_init(struct derived *d, const struct model *m);
void derived_fini(struct derived *d);

/* Appends one observable for each signal: OBSERVE_VALUE or OBSERVE_LNABS. Unless the caller sets
 * its time, that is the end time. */
void derived_observe(struct derived *d, enum observable_kind kind, const node_id *signal,
                     size_t count);

/* Appends two parameters, a duration and its error. Returns the node of that uncertain number. */
node_id derived_add_duration(struct derived *d);

/* Keeps only the states with keep[i], in their order. */
void derived_keep_states(struct derived *d, const bool *keep);

/* Ends the construction. The end time is the initial time plus the point node `duration`. */
[[nodiscard]] int derived_finish(struct derived *d, const struct model_problem *source,
                                 node_id duration, struct err *err);

struct derived_work {
    const struct derived *derived;
    void *workspace;
    struct point_table table;
};

void derived_work_init(struct derived_work *w, const struct derived *d, enum isa isa,
                       size_t capacity);
void derived_work_fini(struct derived_work *w);

/* Solves the points of w->table, which do not count as progress. Returns -1 if it was stopped. */
int derived_solve(struct derived_work *w, const struct progress *progress);

#endif
