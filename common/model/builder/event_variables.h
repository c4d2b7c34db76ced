#ifndef COMMON_MODEL_BUILDER_EVENT_VARIABLES_H
#define COMMON_MODEL_BUILDER_EVENT_VARIABLES_H

#include "common/model/builder/builder.h"

/* The variables that a job does not declare, and that only events change: each parameter that an
 * event sets, and a counter for each event with "when" and "count". They have the rate 0, and
 * follow the variables of the equations. Errors are as in builder.h. */

/* Adds them, once the other variables have been found. */
int event_variables_add(struct builder *b);

/* Sets their initial conditions, once the equations have been read. */
int event_variables_start(struct builder *b);

/* Replaces them in *x by their initial values. */
void event_variables_insert_start(struct builder *b, struct node_pair *x);

static inline bool event_variables_has_counter(const struct model_event_text *text)
{
    return text->when.text != NULL && text->count.text != NULL;
}

/* Whether the condition of the event needs a last comparison, which tests its counter. That is a
 * placeholder which holds, so that "count" does not affect the rule for the start. */
static inline bool event_variables_has_limit(const struct model_event_text *text)
{
    return event_variables_has_counter(text) && !text->stops;
}

/* Makes an event count its occurrences, once the rule for the start has been applied. */
int event_variables_count(struct builder *b, const struct model_event_text *text);

#endif
