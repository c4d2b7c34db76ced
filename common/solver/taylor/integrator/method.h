#ifndef COMMON_SOLVER_TAYLOR_INTEGRATOR_METHOD_H
#define COMMON_SOLVER_TAYLOR_INTEGRATOR_METHOD_H

#include "common/solver/method/method.h"

/* The Taylor series method for any model: n states, all parameters per lane, discontinuities,
 * events and dense output. It computes every observable of the trajectory. */

extern const struct method taylor_method;

/* A Taylor step ends at every breakpoint of a table. So this method first solves a model whose
 * tables have fewer and longer pieces (smoothing/smoothing.h). The difference between the tables is
 * part of the stored errors. Points that then miss the tolerance, fail or are undecided get the
 * original tables, and so does a point whose track is recorded. The setup declines unless a table
 * can be smoothed. */
extern const struct method smoothed_taylor_method;

/* Takes the ripples of a smoothed model into the shared data of taylor_method, before any workspace
 * is created. */
struct ripple_list;
void taylor_take_ripples(void *shared, struct ripple_list *ripples);

#endif
