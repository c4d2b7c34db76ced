#ifndef COMMON_HILL_METHODS_PROPAGATOR_INTERNAL_H
#define COMMON_HILL_METHODS_PROPAGATOR_INTERNAL_H

#include "common/hill/methods/propagator/propagator.h"

/* Between propagator.c and fill.c. */

struct curve_bounds {
    double w, u, v, d;                         /* largest values */
    double w_error, u_error, v_error, d_error; /* means */
};
struct curve_bounds bounds_over(const struct drive *d, double t0, double t1);

/* Returns a bound on the radians per unit of time. */
double bound_rate(const struct drive *d, const struct grid *g, double t0, double t1);

/* The grid as a plan sees it. */
struct frame {
    const struct drive *drive;
    double a_radius, q_radius; /* |a - a0| <= a_radius */
    double a_scale, q_scale;   /* powers of two, at least the radius */
    double a_most;             /* max |a| */
};

/* Fills the propagators and error weights of all parts. */
[[nodiscard]] int parts_fill(struct parts *p, const struct frame *f, struct err *err);

#endif
