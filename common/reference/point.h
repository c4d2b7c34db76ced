#ifndef COMMON_REFERENCE_POINT_H
#define COMMON_REFERENCE_POINT_H

#include "common/outputs/fields.h"
#include "common/reference/reduction.h"
#include "common/solver/method/batch.h"

/* Solves one point: the background up to the initial time, one period for the Floquet outputs, and
 * the whole span for values and reductions. */

/* A value of the solution that an output uses. */
struct reference_demand {
    double t;
    struct quantity_of_time what;
    size_t quantity;
};

/* What all points share. */
struct reference_problem {
    struct reference_equation equation;
    const struct outputs *outputs;
    struct reference_demand *demands; /* by increasing time */
    size_t demand_count;
    double from;      /* the initial time */
    double tolerance; /* local */
};

struct reference_point {
    const struct reference_problem *problem;
    struct reference_table table;
    struct reference_finders finders;
    struct reference_system system;
    struct reference_stepper stepper;
    struct reference_accumulator *accumulators; /* [reduction] */
    const struct progress *progress;
    bool is_stopped; /* by yield */

    double a, q, start[2];
    double *value, *error;   /* [quantity] */
    char fault[FAULT_BYTES]; /* why some quantities are NaN, or "" */
};

/* Needs all of the above up to `start`. Returns -1 if yield stopped it. */
int reference_point_solve(struct reference_point *p);

/* Sets all quantities to NaN, for the given reason. */
void reference_point_fail(struct reference_point *p, const char *reason);

/* Whether a reduction gets a component of the system, which integrates its function. */
bool reference_needs_integral(const struct reduction *r);

#endif
