#ifndef COMMON_SOLVER_TAYLOR_SWITCHES_RESTING_H
#define COMMON_SOLVER_TAYLOR_SWITCHES_RESTING_H

#include "common/solver/taylor/step/work.h"

/* Puts a state that a strict comparison has stopped on the nearest number beyond its level
 * (method/cutoff_rule.h). The state then *rests*. Its switch has an ordinary side, so it needs no
 * sliding motion, and all comparisons with that level are decided. The states of a joint cutoff are
 * moved a little further, and do not count as resting. */

/* Within sides_update: moves the states that have just been stopped, or whose sliding motion has
 * lost its inflow. Returns those of the lanes on which it has moved one. */
uint32_t resting_move_states(struct system_work *w, uint32_t lanes);

/* After sides_update: notes the states of new attempts that start at rest. */
void resting_note_starts(struct system_work *w);

/* Whether a state is still where it has come to rest. */
bool resting_holds(const struct system_work *w, size_t state, size_t k);
/* The same for all states of a function. */
bool resting_holds_function(const struct system_work *w, const struct function *g, size_t k);

/* Returns the member `at_rest` of struct dense_step for the observed lanes. */
const uint32_t *resting_find_signals(struct system_work *w);

#endif
