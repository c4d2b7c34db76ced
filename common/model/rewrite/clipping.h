#ifndef COMMON_MODEL_REWRITE_CLIPPING_H
#define COMMON_MODEL_REWRITE_CLIPPING_H

#include "common/expr/graph.h"

/* A *clipped* expression, such as max(x, 0) or min(x, 1) - 1, is exactly zero on one side of a
 * surface. It has no gradient there, so it does not show how a perturbation moves a crossing. */

/* Removes signs and constant factors from the node, and changes *sign accordingly. */
node_id clipping_strip_factors(const struct expr_graph *g, node_id n, int *sign);

/* Whether the node is evidently clipped. */
bool clipping_is_found(struct expr_graph *g, node_id n);

/* Returns the root with each step or sign of a clipped expression replaced by an equal expression
 * without the clipping. */
node_id clipping_remove(struct expr_graph *g, node_id root);

#endif
