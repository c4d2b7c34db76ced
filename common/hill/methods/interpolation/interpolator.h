#ifndef COMMON_HILL_METHODS_INTERPOLATION_INTERPOLATOR_H
#define COMMON_HILL_METHODS_INTERPOLATION_INTERPOLATOR_H

#include "common/hill/methods/interpolation/cells.h"
#include "common/hill/methods/propagator/lanes.h"

/* One thread's workspace for interpolating the points of a fine grid. It fits a cell when a point
 * first needs it, from nodes that the propagator solves at its finest level. */

struct hill_interpolator;

/* Borrows all; returns owned. */
struct hill_interpolator *hill_interpolator_create(const struct cells *cells, const struct ivp *ivp,
                                                   struct lanes_work *lanes, enum isa isa);
void hill_interpolator_destroy(struct hill_interpolator *w);

/* Stores the quantities of a strip that begins at this row and column of the grid. Lists the points
 * that miss the tolerance in `missed`, and returns their number. It may change the current q and
 * level of the propagator's lanes. */
size_t hill_interpolator_solve(struct hill_interpolator *w, struct strip *strip, size_t row,
                               size_t column, uint16_t *missed);

#endif
