#ifndef COMMON_MODEL_REWRITE_ZERO_DETECTOR_H
#define COMMON_MODEL_REWRITE_ZERO_DETECTOR_H

#include "common/expr/graph.h"

/* A *detector* is 1 at the zero of a margin, and underflows to 0 a few hundred widths away. It has
 * no switch, at which the steps would end. Only resets may read it, so no step has to resolve it.
 */

node_id zero_detector_create(struct expr_graph *g, node_id margin, node_id squared_width);

/* Whether a node is the quotient within a detector. */
bool zero_detector_is_quotient(const struct expr_graph *g, const struct expr_node *x);

#endif
