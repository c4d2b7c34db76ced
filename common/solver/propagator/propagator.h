#ifndef COMMON_SOLVER_PROPAGATOR_PROPAGATOR_H
#define COMMON_SOLVER_PROPAGATOR_PROPAGATOR_H

#include "common/solver/interpolation/node_store.h"
#include "common/solver/propagator/choice.h"

/* Solves a chart of a linear system by composing the transition maps of short pieces of time, each
 * of which is a polynomial in one or two axes. README.md describes the method and derives its
 * bounds. One thread's workspace. */

#define PROPAGATOR_NAME "composed transition maps"

struct propagator;

/* The share of the choice must be below 1. Borrows the problem and the store; returns owned. */
struct propagator *propagator_create(const struct model_problem *problem,
                                     const struct map_choice *choice, struct node_store *store,
                                     enum isa isa);
void propagator_destroy(struct propagator *p);

/* Computes the observables of the trajectory at those points of the grid where they meet the
 * tolerance, and passes the other points to `next`. */
[[nodiscard]] int propagator_solve(struct propagator *p, struct point_solver next,
                                   struct point_table *points, const struct progress *progress);

#endif
