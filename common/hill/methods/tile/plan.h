#ifndef COMMON_HILL_METHODS_TILE_PLAN_H
#define COMMON_HILL_METHODS_TILE_PLAN_H

#include "common/base/buf.h"
#include "common/hill/methods/tile/cost_model.h"

/* How a tile is cut into leaves, a function of the job alone: a piece whose solutions grow too
 * differently is halved, in a or in q or in both, when that is cheaper. */

/* Cuts the index block of `root` (ranges filled in) into leaves, which replace the contents of
 * `leaves`; returns their number. q and a are the axes. */
size_t plan_root(const struct cost_model *model, const struct leaf *root, const double *q,
                 const double *a, struct buf *leaves);

#endif
