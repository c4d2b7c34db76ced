#ifndef COMMON_SOLVER_REFERENCE_MODEL_FLOW_H
#define COMMON_SOLVER_REFERENCE_MODEL_FLOW_H

#include "common/solver/reference/model/hybrid.h"
#include "common/solver/method/point_table.h"
#include <math.h>

/* The current state of a hybrid system at one point, and the evaluation of its functions.
 * Transparent; one thread's workspace.
 *
 * Throughout this folder, times and rates are multiplied by the direction of integration, so that
 * time always increases. The error of a state is the sum of its local errors. It is the resolution
 * of the method, and excludes the growth of perturbations. */

#define FLOW_UNDERFLOW 1e-280 /* the absolute tolerance of every step */

struct flow_state {
    double t, t_error;
    double *y, *error; /* [dimension] */
};

/* The values of all guards, followed by their rates, in one array; likewise their errors. */
struct guard_values {
    double *value, *rate, *error, *rate_error;
};

struct flow {
    const struct hybrid *hybrid;
    struct point_table *points;
    size_t point;
    double direction, start, span;

    struct flow_state now;
    int exponent; /* the scaled states (hybrid.h) are stored divided by 2 to this power */
    double *rate, *amplitude;   /* [dimension] at `now`, and the largest magnitudes so far */
    struct guard_values guards; /* at `now` */
    double *mode;               /* [guard_count] */
    double *origin;             /* [observable_count] of a moment */
    bool *is_paused;            /* [dimension] an integral outside its window */
    size_t sliding;             /* the guard on whose zero the solution slides, or NO_GUARD */
    size_t leaving;             /* the same after sliding, until the guard has a definite sign */
    double knot;                /* the next breakpoint of a table */
    double earliest, latest;    /* times that certainly lie in the current pieces of all tables */
    double shift;               /* from the time of an evaluation to the nearest such time */
    bool is_undecided;          /* the solution may have taken a wrong branch */

    struct evaluator *rate_code, *guard_code, *lookup_code, *initial_code;
    struct variable_values *input;
    double **value_at, **error_at, *scratch;
};

void guard_values_init(struct guard_values *v, size_t count);
void guard_values_fini(struct guard_values *v);

/* Borrows the system. */
void flow_init(struct flow *f, const struct hybrid *h);
void flow_fini(struct flow *f);

/* Sets the initial state. The members up to `span` must be set. */
void flow_start(struct flow *f);

/* Keeps the scaled states far from overflow and underflow. */
void flow_rescale(struct flow *f);

/* Evaluates `count` nodes. Here and below, `error` may be NULL. */
void flow_evaluate(struct flow *f, struct evaluator *code, size_t count,
                   const struct flow_state *at, double *value, double *error);
/* Returns whether all rates are finite. */
bool flow_evaluate_rates(struct flow *f, const struct flow_state *at, double *rate, double *error);
/* Writes arrays as in struct guard_values. */
void flow_evaluate_guards(struct flow *f, const struct flow_state *at, double *value,
                          double *error);

/* Moves on to the next pieces of the tables at a breakpoint. Returns whether it did. */
bool flow_pass_knot(struct flow *f);

/* Times within this distance of the current time differ only by rounding, and are one instant. */
static inline double flow_instant(const struct flow *f)
{
    return 0x1p-49 * (fabs(f->now.t) + fabs(f->start)) + 0x1p-70 * f->span;
}

/* Whatever lasts no longer than this may be an artefact of locating a discontinuity. */
static inline double flow_resolution(const struct flow *f)
{
    return 16 * flow_instant(f) + 0x1p-43 * f->span;
}

#endif
