#ifndef COMMON_SOLVER_RUNGE_KUTTA_PASSING_STEPPER_H
#define COMMON_SOLVER_RUNGE_KUTTA_PASSING_STEPPER_H

#include "common/solver/runge_kutta/kernel.h"

/* With a table in every cell, a step for each knot would take a time that grows like the square of
 * the size. These steps *pass* the knots (passed_lookups.h). Events and other kinks are still
 * located, and a point with any difficulty starts again with steps that locate the knots too.
 *
 * The error estimate shows a knot that the stages see. Two rules cover what they may miss:
 *
 *   - Where an argument turns near a knot, its offset gets the size of the possible error. One
 *     further evaluation gives the effect of all offsets, which counts as a local error.
 *   - A step may skip only one piece of a table, or up to 20 where the knots are regular.
 *
 * If the kinks of the rates are passed too, each one that a step passes gets a small offset instead
 * of the second rule. */

/* Returns the steps of `inner`, which it borrows, with these rules. */
struct rk_stepper rk_passing_describe(const struct rk_program *p, const struct rk_stepper *inner);

#endif
