#ifndef COMMON_SOLVER_RUNGE_KUTTA_EXPLICIT_STEPPER_H
#define COMMON_SOLVER_RUNGE_KUTTA_EXPLICIT_STEPPER_H

#include "common/solver/runge_kutta/kernel.h"

/* Steps of an explicit pair (tableau.h), which give a point up if it is stiff. */
struct rk_stepper rk_explicit_describe(const struct rk_program *p, const struct tableau *t);

#endif
