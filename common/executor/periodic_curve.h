#ifndef COMMON_EXECUTOR_PERIODIC_CURVE_H
#define COMMON_EXECUTOR_PERIODIC_CURVE_H

#include "common/solver/method/method.h"

/* A long trajectory of a linear periodic system, from the integration of one period. By Floquet's
 * theorem, x(s + k T) = F(s) x(k T) + f(s), where F is the fundamental matrix and f the response to
 * the forcing term. One thread's workspace. */

struct periodic_curve;

/* The observables of the model must be series. Borrows the problem; returns owned, or NULL unless
 * the series are states of a linear system that has a period. */
struct periodic_curve *periodic_curve_create(const struct model_problem *problem);
void periodic_curve_destroy(struct periodic_curve *c);

/* Fills the borrowed series of the table's point. Returns false, and leaves them undefined, if the
 * whole span should be integrated instead: because that is faster or more accurate, or to find why
 * the point fails. */
bool periodic_curve_solve(struct periodic_curve *c, struct point_table *t,
                          const struct progress *progress);

#endif
