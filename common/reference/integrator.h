#ifndef COMMON_REFERENCE_INTEGRATOR_H
#define COMMON_REFERENCE_INTEGRATOR_H

#include "common/solver/method/model_method.h"

/* The reference method (method.h) for models: GSL's rk8pd on the model's evaluator. It computes
 * values and time series of systems without events. Any other observable is left undefined and
 * fails the point, so that the rest of the point can still be compared. */
extern const struct model_method reference_integrator;

#endif
