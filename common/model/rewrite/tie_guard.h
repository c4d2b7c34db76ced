#ifndef COMMON_MODEL_REWRITE_TIE_GUARD_H
#define COMMON_MODEL_REWRITE_TIE_GUARD_H

#include "common/expr/graph.h"

/* The rate of a sensitivity has a term that gives it an infinite error while the solution rests on
 * a kink (smoothness_guard_ties in ../builder/smoothness.h). This returns the rate without that
 * term, if all its kinks depend on the states. It is for a method that measures the effect of the
 * other branch of such a kink itself. */
node_id tie_guard_remove(struct expr_graph *g, node_id rate);

#endif
