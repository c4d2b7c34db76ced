#ifndef COMMON_SOLVER_PROPAGATOR_COMPOSITION_H
#define COMMON_SOLVER_PROPAGATOR_COMPOSITION_H

#include "common/solver/propagator/cell_maps.h"

/* Carries the points of a run through the records of their cell, and judges the results. One
 * thread's workspace. */

struct composition;

/* Borrows the system, and the model of the tables. Returns owned. */
struct composition *composition_create(const struct linear_system *s, const struct model *m);
void composition_destroy(struct composition *c);

/* Evaluates the initial conditions of a table, which the following runs belong to. */
void composition_begin(struct composition *c, struct point_table *t);

/* Writes the observables of the points on these lanes of the run. Returns the lanes whose points
 * meet the tolerance. */
uint32_t composition_run(struct composition *c, struct cell_maps *maps, const struct run *run,
                         uint32_t lanes);

#endif
