#ifndef COMMON_SOLVER_METHOD_CUTOFF_RULE_H
#define COMMON_SOLVER_METHOD_CUTOFF_RULE_H

#include "common/solver/method/underflow.h"

/* Decides where a state rests once a *cutoff*, such as x' = where(x < 1, 0, f), has stopped it.
 *
 * The comparison x < 1 is false on the level itself, so an output would count a state that rests
 * there as alive, and a restart would revive it. The state therefore rests on the nearest number
 * *beyond* the level. It stays on the level if any of the following holds:
 *
 *   - The level is 0, or the rate vanishes on the level too, as with x <= 1.
 *   - The comparison is part of a *guard* that also tests the direction of motion.
 *   - The model tests the state for equality.
 *   - A function would lose its value beyond the level, as sqrt(x - 1) does.
 *
 * The integrators check the first condition and move the state; this module checks the others. One
 * thread's workspace. */

/* The states of a *joint* cutoff, such as x + y < 1, have no nearest numbers. They rest this far
 * beyond the level, relative to the terms of the margin, which exceeds a script's own rounding. */
#define CUTOFF_JOINT_DEPTH 0x1p-46

struct cutoff_rule;

/* Borrows the model; returns owned. The model is analysed only when a question is first asked. */
struct cutoff_rule *cutoff_rule_create(const struct model *m);
void cutoff_rule_destroy(struct cutoff_rule *r);

/* Whether the state has a cutoff with a fixed level that is no guard, and is not tested for
 * equality. */
bool cutoff_rule_may_pass(struct cutoff_rule *r, size_t state);

/* Counts the functions in the rates, events and outputs that have no value for the states of a
 * lane. Moving a state beyond its level must not raise that count. `point` has the parameters. */
size_t cutoff_rule_count_undefined(struct cutoff_rule *r, struct evaluator_inputs point,
                                   double time, struct state_rows states, size_t lane);

#endif
