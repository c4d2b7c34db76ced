#ifndef COMMON_MODEL_BUILDER_LOOKUP_KNOTS_H
#define COMMON_MODEL_BUILDER_LOOKUP_KNOTS_H

#include "common/model/model.h"

/* Expresses the kinks and the jumps of lookups (rewrite/lookup.h) by ordinary nodes, for which
 * `diff` has rules. */

/* Returns the distance of one argument of a lookup from the nearest breakpoint at which the lookup
 * has a kink, or NODE_NONE if it has none. It may add an auxiliary table to the model. */
node_id lookup_knots_find_margin(struct model *m, node_id lookup, int axis);

/* The same for the nearest jump of any table, along its first argument that varies. */
node_id lookup_knots_find_jump(struct model *m, node_id lookup);

/* Replaces each lookup in the roots that jumps by a tree of comparisons, if its table is short and
 * has one argument. The slope of a linear table is such a lookup, in a second derivative. */
void lookup_knots_expand_jumps(struct model *m, node_id *roots, size_t count);

#endif
