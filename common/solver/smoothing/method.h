#ifndef COMMON_SOLVER_SMOOTHING_METHOD_H
#define COMMON_SOLVER_SMOOTHING_METHOD_H

#include "common/solver/method/method.h"

/* Trajectories of a model with finely sampled tables. The integrator ends a step at every
 * breakpoint, so it first solves a model whose tables have fewer and longer pieces (table_fit.h).
 * The difference between the tables is part of the stated errors. Points that then miss the
 * tolerance, or fail, are solved again with the original tables.
 *
 * Its setup leaves *shared NULL if no table can be smoothed. */
extern const struct method smoothing_method;

#endif
