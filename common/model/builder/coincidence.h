#ifndef COMMON_MODEL_BUILDER_COINCIDENCE_H
#define COMMON_MODEL_BUILDER_COINCIDENCE_H

#include "common/base/buf.h"
#include "common/model/model.h"

/* If a parameter moves an event or a jump past another one, and their order matters, an output has
 * a kink where the two coincide. These functions give the parts of the guard (smoothness.h). They
 * avoid switches, at each of which the steps would end. */

/* Appends, as node_id, the varying switches and tables on whose values the terms depend. One that
 * cancels, as an additive forcing does in a difference of two rates, is left out. */
void coincidence_list_factors(const struct expr_graph *g, const node_id *terms, size_t count,
                              struct buf *factors);

/* Returns a node that vanishes where one of these factors jumps, or NODE_NONE. */
node_id coincidence_find_margin(struct model *m, node_id factor);

/* Returns a node that is positive while the time is within rounding errors of a zero of the margin,
 * and otherwise 0. */
node_id coincidence_detect(struct model *m, node_id margin);

/* Returns a guard for the times at which a sum of such nodes is positive. */
node_id coincidence_guard(struct model *m, node_id sum);

#endif
