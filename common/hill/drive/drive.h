#ifndef COMMON_HILL_DRIVE_DRIVE_H
#define COMMON_HILL_DRIVE_DRIVE_H

#include "common/hill/drive/curve.h"
#include "common/hill/drive/spec.h"
#include "common/hill/drive/y_solution.h"

/* The coefficients of the equation as functions of time: w, u, v, the damping and the forces, each
 * a curve over w.t = [t0, t1]. Immutable once made. */

struct drive {
    double t0, t1;
    struct curve w, u, v, damping; /* u, v, damping without segments: 0, 1, 0 */
    struct curve force[FORCES];    /* without segments: 0 */
    enum interpolation interpolation;
    int is_table;
    double a_error, q_error; /* shares of a and q that are lost by roundings; 0: exact numbers */
    double period_error;     /* already included in the other errors */
    double drift;            /* see period_add_drift */
    double background_lost;  /* the time from which y is unknown, as in chaos; else infinite */
    double *knot_t, *knot_w; /* what is interpolated; NULL for INTERPOLATION_EXACT */
    size_t knot_count;
};

int drive_create(const struct drive_spec *spec, struct drive **out, struct err *err);
void drive_destroy(struct drive *d);

/* Whether there is any force, also one that is zero. */
int drive_is_forced(const struct drive *d);

/* Whether w is known but for roundings: as a formula, or where a table has all that there is. */
int drive_is_exact(const struct drive *d);

/* Samples w over [from, to], or at its knots. Outside [t0, t1] the drive repeats. */
size_t drive_samples(const struct drive *d, double from, double to, size_t max, double *t,
                     double *w);

/* Largest |value| and mean |error| of a curve over [t0, t1] (an empty curve: `otherwise`, 0). */
void drive_bounds(const struct curve *c, double t0, double t1, double otherwise, double *bound,
                  double *error);

/* The mean of |value| over [t0, t1], or a little more. */
double drive_mean(const struct curve *c, double t0, double t1, double otherwise);

/* Bound of |u + a v + q w| over [from, to], from bounds of |a| and |q|. */
double drive_stiffness(const struct drive *d, double a, double q, double from, double to);

/* Integrates the background up to the initial time of z, and writes its states and their errors. */
int drive_advance_background(const struct drive_spec *spec, double *state, double *error,
                             struct err *err);

#endif
