#ifndef COMMON_HILL_DRIVE_Y_SYSTEM_H
#define COMMON_HILL_DRIVE_Y_SYSTEM_H

#include "common/hill/drive/breaks.h"
#include "common/hill/drive/y_solution.h"

/* Step 1 of a job for any background: a system x_i' = rate_i(t, x), integrated once, to rounding,
 * by Gauss collocation with 16 points a step. The equations of a step are solved by iteration, each
 * variable from what is new of those before it. States are kept in two doubles between steps.
 *
 * Steps end where the argument of abs, step, min, ... in a rate crosses its level: the crossing is
 * a zero of the argument's series over a step that lies on one side of it. */

struct y_system {
    const struct gauss *gauss;           /* 16 points */
    struct term *rates[Y_VARIABLES_MAX]; /* of t and the variables */
    double start[Y_VARIABLES_MAX], start_error[Y_VARIABLES_MAX];
    double from, to;
    struct breaks *breaks; /* where steps end; crossings are added */
    size_t segments_max;   /* see curve_exceeds_limit */
};

/* Fills the curves of *s, which has count and names; to be ended by y_solution_fini in any case.
 * Returns -1 with err set, to be told with time and values, where a solution ends before `to`. */
int y_system_build(struct y_solution *s, const struct y_system *system, struct err *err);

#endif
