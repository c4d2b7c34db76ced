#ifndef COMMON_SOLVER_NOISE_SCHEME_TRUNCATION_H
#define COMMON_SOLVER_NOISE_SCHEME_TRUNCATION_H

#include "common/solver/noise/scheme/sde.h"

/* Roots in noise terms; see sde.h. A *root* is a square root or a fractional power of the states.
 */

/* Raises the argument of each root in the nodes to at least `least`. Returns whether there is one.
 */
bool truncation_floor_roots(struct expr_graph *g, node_id *nodes, size_t count, double least);

/* Sets the edges, the bounds and the bounded states, from the factors as the job has them, and
 * from the walls. */
void truncation_find_bounds(struct sde *e);

#endif
