#ifndef COMMON_SOLVER_REFERENCE_INTEGRATOR_H
#define COMMON_SOLVER_REFERENCE_INTEGRATOR_H

#include "common/solver/method/method.h"

/* The reference method: GSL's rk8pd and Brent's root finder on the model's
 * evaluator. Its parts are in model/. It shares no code with the Taylor method or its observers.
 * The planner takes it on request only, and only programs link it. Its errors are no estimates of
 * the global error, but the local tolerance times the scale of each number.
 *
 * An observable that it cannot decide, as after a grazing contact, has an infinite error. A
 * Lyapunov exponent is left undefined and fails the point, whose other observables can still be
 * compared. */
extern const struct method reference_integrator;

#endif
