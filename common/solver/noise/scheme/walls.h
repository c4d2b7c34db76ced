#ifndef COMMON_SOLVER_NOISE_SCHEME_WALLS_H
#define COMMON_SOLVER_NOISE_SCHEME_WALLS_H

#include "common/solver/noise/scheme/sde.h"

/* A *wall* is an event whose reset mirrors a noisy variable at its threshold, as x = -x does when
 * x < 0. The path touches it infinitely often, so no bridge looks for it. Instead, a path that ends
 * a step beyond the wall is mirrored there. This is the symmetrised scheme of Bossy, Gobet and
 * Talay (2004), whose weak order is 1. */

/* Sets `is_wall` and `has_walls`. */
void walls_find(struct sde *e);

/* Narrows the bounds of a state to the walls that lie at fixed values of it. */
void walls_bound_state(const struct sde *e, size_t state, node_id *lower, node_id *upper);

#endif
