#ifndef COMMON_MODEL_BUILDER_DEPENDENCE_H
#define COMMON_MODEL_BUILDER_DEPENDENCE_H

#include "common/model/builder/variational.h"

/* Finds what depends on the parameter of a derivative, and on which states a function depends,
 * through right-hand sides, initial conditions and events. */

/* Whether a state depends on one of the flagged nodes. */
bool dependence_is_state_affected(const struct model *m, size_t i, const bool *is_affected);

/* Returns owned flags for all nodes: those that depend on the parameter, also through states. An
 * observable counts as dependent. */
bool *dependence_find_affected(const struct variational *v);

/* Returns owned flags for the states on which g depends, directly or not. The zero of surface[e]
 * gives the time of event e. */
bool *dependence_find_needed(const struct model *m, node_id g, const node_id *surface);

/* Whether the times at which a condition changes may depend on the parameter. */
bool dependence_is_moved(const struct variational *v, node_id condition);

/* Whether a node depends only on modes and counters: states that only resets change, to values that
 * do not depend on the parameter. The formula of such a reset covers the jump of the node. */
bool dependence_is_discrete(const struct variational *v, node_id n);

#endif
