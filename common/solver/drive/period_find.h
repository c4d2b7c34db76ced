#ifndef COMMON_SOLVER_DRIVE_PERIOD_FIND_H
#define COMMON_SOLVER_DRIVE_PERIOD_FIND_H

#include "common/base/err.h"
#include "common/solver/drive/spec.h"

/* The period of a job that does not know its own: the shortest time after which y, w, u, v and the
 * damping are back, from times[0] on, to rounding. Where the formulas depend on time periodically
 * (formula_period.h), only multiples and fractions of their period are tried. An angle is back when
 * it has gained the same in each period, whatever that is. A y at rest has the period of small
 * oscillations about it.
 *
 * Returns -1 (ERR_JOB_REFUSED, path w.period) where there is none, with what was seen. */
int period_find(const struct sweep_spec *spec, double *period, struct err *err);

/* Returns the period of an autonomous background whose own variables return within `longest`; or
 * else 0. The first may have gained a multiple of `turn`, if that is not 0. The result does not
 * depend on the initial times of y and z. */
double period_find_orbit(const struct sweep_spec *spec, double longest, double turn);

/* Where the period is to be found: finds it, and lets w.t be one period from times[0] on. */
int period_settle(struct sweep_spec *spec, struct err *err);

#endif
