#ifndef COMMON_MODEL_ANALYSIS_START_RULE_H
#define COMMON_MODEL_ANALYSIS_START_RULE_H

#include "common/model/model.h"

/* What an event does if its condition holds at the initial time (client/docs/events.md). The rule
 * becomes point nodes in struct event_start, so that a method only has to evaluate them.
 *
 * A truth value is a node that is 0 or 1. `e` is the first part of an event with "when". */

/* Completes the struct event_start of all events, whose `choice` must be set. The model needs its
 * times, its initial conditions and all its events. */
void start_rule_apply(struct model *m);

/* Restricts the rule to the points at which a truth value is 1. At the others, the model continues
 * an earlier solution: a reset waits, and a stop ends it. A waiting reset never fails a point,
 * because its condition may become false in a continuation. */
void start_rule_restrict(struct model *m, node_id is_start);

/* Returns a truth value of the time and the states: whether the condition holds. */
node_id start_rule_find_truth(struct model *m, const struct model_event *e);

/* Returns a node at the initial conditions and at the given time. */
node_id start_rule_insert_start(struct model *m, node_id node, node_id time);

/* Returns the node that a method evaluates for any part of any event: `start.occurs`, or its
 * default. */
node_id start_rule_find_occurrence(struct model *m, const struct model_event *part);

#endif
