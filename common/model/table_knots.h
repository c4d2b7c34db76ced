#ifndef COMMON_MODEL_TABLE_KNOTS_H
#define COMMON_MODEL_TABLE_KNOTS_H

#include "common/model/model.h"

/* Finds the breakpoints at which a derivative of an exact table jumps. Each jump is compared with
 * the two adjacent pieces only, because the values of a table may span many decades. */

/* Whether derivative `order` by one argument jumps at breakpoint `knot` of that argument. `axis` is
 * 0 for the first argument, and 1 for the second. */
bool table_knots_jump_at(const struct model_table *t, int axis, unsigned order, size_t knot);

/* Whether a NODE_TABLE of this order jumps at any breakpoint of any argument. */
bool table_knots_have_jump(const struct model_table *t, unsigned order);

/* Whether the highest derivative jumps at most a few times as much at this knot as it does a few
 * knots away, on both sides. Any other knot may belong to a narrow feature. */
bool table_knots_is_regular(const struct model_table *t, int axis, size_t knot);

/* Whether the node is a table of the states, or of two arguments, that jumps. */
bool table_knots_is_jump(const struct model *m, node_id n);

#endif
