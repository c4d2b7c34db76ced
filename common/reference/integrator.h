#ifndef COMMON_REFERENCE_INTEGRATOR_H
#define COMMON_REFERENCE_INTEGRATOR_H

#include "common/solver/method/model_method.h"

/* The reference method (method.h) for models: GSL's rk8pd and Brent's root finder on the model's
 * evaluator. Its parts are in model/. It shares no code with the Taylor method or its observers.
 *
 * An observable that it cannot decide, as after a grazing contact, has an infinite error. A
 * Lyapunov exponent is left undefined and fails the point, whose other observables can still be
 * compared. */
extern const struct model_method reference_integrator;

#endif
