#ifndef COMMON_SOLVER_RUNGE_KUTTA_DEPTH_H
#define COMMON_SOLVER_RUNGE_KUTTA_DEPTH_H

#include "common/solver/runge_kutta/margins.h"

/* Reads the polynomial of one margin on one lane (margins.h). It finds where the margin ends the
 * step, and whether its errors leave that open. Times are shares of the trial step. */

enum margin_kind { MARGIN_THRESHOLD, MARGIN_JUMP, MARGIN_KINK };

struct depth {
    double c[DEPTH_DEGREE + 1];
    enum margin_kind kind;
    double band, resolution, roughness, lower, upper;
    double present_band; /* of a kink that may graze 0 (margin_kernel.c), and otherwise 0 */
    bool at_zero, is_leaving, is_monotonic;
    bool ends_run; /* no step follows the trial, in which the margin could still cross */
    double cut;    /* a later root need not be found */
};

struct depth_verdict {
    double root;            /* infinite if there is none */
    double tolerated;       /* the greatest depth before the root that is only noise, or 0 */
    double uncertain;       /* the time for which its side is open, apart from a clean crossing */
    double uncertain_depth; /* that a kink may reach in that time */
    bool is_noise;          /* in the whole step */
    bool is_unresolved;     /* only a shorter step can tell whether an extremum reaches the band */
};

struct depth_verdict depth_examine(const struct depth *d);

/* Whether the depth first increases. */
bool depth_rises(const struct depth *d);

#endif
