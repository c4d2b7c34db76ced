#ifndef COMMON_HILL_METHODS_PROPAGATOR_INTERNAL_H
#define COMMON_HILL_METHODS_PROPAGATOR_INTERNAL_H

#include "common/hill/methods/propagator/propagator.h"

/* Between propagator.c, fill.c and taylor_parts.c. */

struct curve_bounds {
    double w, u, v, d;                         /* largest values */
    double w_error, u_error, v_error, d_error; /* means */
};
struct curve_bounds bounds_over(const struct drive *d, double t0, double t1);

/* The grid as a plan sees it. */
struct frame {
    const struct drive *drive;
    double target;
    double a_radius, q_radius; /* |a - a0| <= a_radius */
    double a_scale, q_scale;   /* powers of two, at least the radius */
    double a_most;             /* max |a| */
};

/* Limits of a step with dense output. A longer one raises the degree at all its output times. */
#define PARTS_DENSE_REACH 1.0
enum { PARTS_DENSE_MAX = 128 };

/* Returns a bound on the radians per unit of time. */
double parts_bound_rate(const struct drive *d, const struct grid *g, double t0, double t1);

/* Returns an owned plan without any part, and sets *f. `wanted` has the reach, the target and
 * has_dense_output. */
struct parts *parts_begin(const struct drive *d, const struct grid *g, double from,
                          const double *record, size_t record_count, const struct parts *wanted,
                          struct frame *f);

/* Makes room for this many coefficients in all. */
void parts_reserve(struct parts *p, size_t capacity);

/* Allocates the error weights of `count` parts, and those of the forcing term if there is one. */
void parts_allocate_weights(struct parts *p, const struct drive *d, size_t count);

/* Adds the drive's errors in part k, which begins at the node `start`, to the weights. */
void parts_weigh_drive(struct parts *p, const struct frame *f, const struct curve_bounds *b,
                       size_t k, size_t start);

/* Sets the weight of the forcing term's own error in part k. Returns the change of p that the term
 * causes if it acts all at once. */
double parts_weigh_force(struct parts *p, const struct frame *f, size_t k);

/* Fills the propagators and error weights of all parts. */
int parts_fill(struct parts *p, const struct frame *f, struct err *err);

#endif
