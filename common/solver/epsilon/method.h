#ifndef COMMON_SOLVER_EPSILON_METHOD_H
#define COMMON_SOLVER_EPSILON_METHOD_H

#include "common/solver/method/method.h"

/* The method for a model whose rates have an epsilon in a divisor, as u/(1 - exp(-u) + 1e-12) does.
 * Each point is first solved without the epsilons, whose effect counts as an error
 * (model/rewrite/safe_divisors.h). If it misses the tolerance, as it does if u stays near 0, it is
 * also solved as it is written, and keeps the result with the smaller error. The planner chooses
 * the integrators of both variants. */
extern const struct method epsilon_method;

/* Whether the model has such an epsilon, and only observables whose errors would include it. */
bool epsilon_applies(const struct model_problem *problem);

#endif
