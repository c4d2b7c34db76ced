#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_METHOD_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_METHOD_H

#include "common/solver/method/method.h"

/* The Taylor series method for any model: n states, all parameters per lane, discontinuities,
 * events and dense output. It computes every observable of the trajectory. */

extern const struct method taylor_method;

#endif
