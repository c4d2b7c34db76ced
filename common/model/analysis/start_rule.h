#ifndef COMMON_MODEL_ANALYSIS_START_RULE_H
#define COMMON_MODEL_ANALYSIS_START_RULE_H

#include "common/model/model.h"

/* What an event does if its condition holds at the initial time (client/docs/events.md). The rule
 * becomes point nodes in struct event_start, so that a method only has to evaluate them.
 *
 * A truth value is a node that is 0 or 1. `e` is the first part of an event with "when". */

/* The values of `is_ambiguous` for a reset: what must happen within the span, or the point fails.
 */
enum start_demand { START_MUST_LEAVE = 1, START_MUST_OCCUR, START_FAILS };

/* Clauses of the rule. A caller can omit them to find the points that they decide. */
enum start_clause {
    START_RELAYS = 1,   /* a relay switches in whichever direction the solution moves */
    START_ROUNDING = 2, /* a margin within its rounding error is on the threshold */
    START_ALL_CLAUSES = START_RELAYS | START_ROUNDING
};

/* Completes the struct event_start of all events, whose `choice` must be set. The model needs its
 * times, its initial conditions and all its events. */
void start_rule_apply(struct model *m, unsigned clauses);

/* Returns the set of the events that cannot occur at the start without START_ROUNDING, with bit k
 * for event k. It is empty for a large network. start_rule_apply must follow. */
uint64_t start_rule_find_waiting(struct model *m);

/* Restricts the rule to the points at which a truth value is 1. At the others, the model continues
 * an earlier solution: a reset waits, and a stop ends it. A waiting reset never fails a point,
 * because its condition may become false in a continuation. */
void start_rule_restrict(struct model *m, node_id is_start);

/* Returns a truth value of the time and the states: whether the condition holds. */
node_id start_rule_find_truth(struct model *m, const struct model_event *e);

/* Returns a truth value of the time and the states: whether two margins test the same quantity in
 * opposite directions, as those of a relay do. */
node_id start_rule_find_opposition(struct model *m, node_id first, node_id second);

/* Whether an event has resets, and all of them are of states with the rate 0. */
bool start_rule_is_discrete(const struct model *m, const struct model_event *e);

/* Returns a node at the initial conditions and at the given time. */
node_id start_rule_insert_start(struct model *m, node_id node, node_id time);

/* Returns the node that a method evaluates for any part of any event: `start.occurs`, or its
 * default. */
node_id start_rule_find_occurrence(struct model *m, const struct model_event *part);

#endif
