#ifndef COMMON_MODEL_REWRITE_REST_H
#define COMMON_MODEL_REWRITE_REST_H

#include "common/model/model.h"

/* A force that jumps at a position, as a preloaded spring does in x'' = f(t) - sign(x), can hold a
 * body that is at rest there. This is a sliding motion of second order (A. Levant, Int. J. Control
 * 58 (1993) 1247). While x is exactly 0, the velocity decides the side on which the body is about
 * to be. Such a force then acts as dry friction does, whose sliding motion is of first order. */

/* Where a right-hand side jumps at g = 0 and the rate g' does not, replaces each sign or step of g
 * by one that takes the side toward which g moves while g = 0. The same is done in the given nodes.
 * Equalities such as g == 0 stay as they are. */
void rest_rewrite(struct model *m, node_id *nodes, size_t count);

#endif
