#ifndef COMMON_MODEL_REWRITE_BEFORE_OUTPUTS_H
#define COMMON_MODEL_REWRITE_BEFORE_OUTPUTS_H

#include "common/model/model.h"

/* Events that precede the outputs of their instant, as those of SBML do.
 *
 * Every method reads the states before the timed events of an instant. An output that must see such
 * an event therefore applies the resets itself: it replaces each state x by an expression like
 * where(t == T, reset(x), x). The integration is the same as without the key "before_outputs". */

bool before_outputs_has_events(const struct model *m);

/* Returns owned [state_count] functions of the time and the states, or NULL without such events.
 * Each is the value of its state after these events and those that they trigger. It is NaN if that
 * cascade is too long. */
node_id *before_outputs_find_states(struct model *m);

/* Returns the node with its states replaced by `after`, a result of the function above. States from
 * `count` on, and delayed terms, are kept. The node may be NODE_NONE. */
node_id before_outputs_substitute(struct model *m, const node_id *after, size_t count,
                                  node_id node);

#endif
