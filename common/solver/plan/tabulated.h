#ifndef COMMON_SOLVER_PLAN_TABULATED_H
#define COMMON_SOLVER_PLAN_TABULATED_H

#include "common/solver/method/method.h"

/* Passes a slice without Hill's form to the integrator, with its drive as a table. */
extern const struct method tabulated_method;

#endif
