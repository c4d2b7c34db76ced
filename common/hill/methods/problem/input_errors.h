#ifndef COMMON_HILL_METHODS_PROBLEM_INPUT_ERRORS_H
#define COMMON_HILL_METHODS_PROBLEM_INPUT_ERRORS_H

#include "common/hill/outputs/strip.h"
#include "common/hill/methods/problem/ivp.h"

/* Errors of the inputs that the Hill methods do not propagate themselves. Those methods allow for a
 * few roundings of the initial conditions and of the output times. An expression such as cos(1e6*k)
 * loses more. The solution is linear in its initial conditions, so that loss is multiplied by the
 * fundamental solutions, which the outputs then request too (struct sensitivity). */

/* Returns whether the initial conditions lose more than a few roundings somewhere on the grid. */
bool input_errors_affect_start(const struct ivp *p);

/* Returns whether the drive is so inexact that its error may reach the size of the solution. */
bool input_errors_may_dominate(const struct drive *d);

/* Adds these errors to a solved strip, and marks the points that they limit. a and q are the values
 * of the axes. */
void input_errors_add(const struct ivp *p, const double *a, const double *q, struct strip *strip);

#endif
