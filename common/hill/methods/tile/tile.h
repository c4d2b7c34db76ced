#ifndef COMMON_HILL_METHODS_TILE_TILE_H
#define COMMON_HILL_METHODS_TILE_TILE_H

#include "common/hill/methods/tile/surface_fit.h"

/* One thread's tile: its plan, and the leaf of it that was fitted last. Both are functions of the
 * job alone, so that a piece of a tile gives the same bits as the tile. */

struct tile;

/* Borrows all; `fine` has the parts that the model was made with. */
struct tile *tile_create(const struct ivp *ivp, const struct cost_model *cost_model,
                         const struct parts *fine, const struct kernel *kernel);
void tile_destroy(struct tile *t);

/* Turns to a tile, which is yet without a plan; returns its leaves, borrowed until the next call,
 * and their number. */
const struct leaf *tile_at(struct tile *t, const struct leaf *root, size_t *count);

/* Fits a leaf of the tile at hand, unless that was done last; its form says how it is solved:
 * LEAF_POINTS when the check of the fit failed. */
enum leaf_form tile_fit(struct tile *t, const struct leaf *leaf);

/* Only these columns of the fitted leaf, counted from its first, will be solved next. */
void tile_narrow(struct tile *t, size_t first, size_t end);

/* Of the leaf that was fitted last. */
struct surface *tile_surface(struct tile *t);

#endif
