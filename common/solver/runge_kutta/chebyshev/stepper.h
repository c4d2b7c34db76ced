#ifndef COMMON_SOLVER_RUNGE_KUTTA_CHEBYSHEV_STEPPER_H
#define COMMON_SOLVER_RUNGE_KUTTA_CHEBYSHEV_STEPPER_H

#include "common/solver/runge_kutta/choice.h"
#include "common/solver/runge_kutta/kernel.h"

/* Chebyshev steps (chebyshev/step.h) as another kind of step of the integrator, for stiff
 * diffusion. The integrator sees the cubic Hermite interpolant of a step as the stages of a
 * tableau, so errors, dense output and observers work as usual. The program must have no margins.
 *
 * These steps never give up on a number. A point with any difficulty starts again with the pair of
 * order 8, and so does one for which the forecast shows no gain. */

#define RK_CHEBYSHEV_NAME "Chebyshev steps for stiff diffusion"

struct rk_stepper rk_chebyshev_describe(const struct rk_program *p, const struct rk_choice *choice);

/* Returns the work so far, and the forecast of what the live lanes still need. */
double rk_chebyshev_predict_work(const struct rk_integrator *w);

#endif
