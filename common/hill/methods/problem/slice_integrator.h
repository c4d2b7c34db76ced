#ifndef COMMON_HILL_METHODS_PROBLEM_SLICE_INTEGRATOR_H
#define COMMON_HILL_METHODS_PROBLEM_SLICE_INTEGRATOR_H

#include "common/hill/outputs/fields.h"
#include "common/hill/methods/problem/ivp.h"
#include "common/solver/method/method.h"

/* Runs the integrator of a slice (ivp.integrator) on its model (slice_model.h), and delivers the
 * observables as the quantities of a strip.
 *
 * As in the Hill methods, the error of the drive is part of every stated error, but it makes no
 * point `limited` unless that error becomes infinite. */

/* Some points of a strip. */
struct strip_points {
    struct strip *strip;        /* receives the values, the errors and `limited` */
    const double *q, *a;        /* [strip->count] the values of the axes */
    char (*fault)[FAULT_BYTES]; /* [strip->count] receives the reason of a failure */
    uint16_t index[STRIP];      /* the points, in increasing order */
    size_t count;
};

struct slice_integrator; /* shared by all threads */

/* Borrows ivp. Returns owned, or NULL after an error. */
struct slice_integrator *slice_integrator_create(const struct ivp *ivp, struct err *err);
void slice_integrator_destroy(struct slice_integrator *s);
double slice_integrator_point_cost_ns(const struct slice_integrator *s);

struct slice_integrator_work; /* one thread's workspace */

struct slice_integrator_work *slice_integrator_work_create(const struct slice_integrator *s,
                                                           enum isa isa);
void slice_integrator_work_destroy(struct slice_integrator_work *w);

/* Returns -1 if progress->yield stopped it. */
int slice_integrator_solve(struct slice_integrator_work *w, const struct strip_points *points,
                           const struct progress *progress);

#endif
