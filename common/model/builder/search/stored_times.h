#ifndef COMMON_MODEL_BUILDER_SEARCH_STORED_TIMES_H
#define COMMON_MODEL_BUILDER_SEARCH_STORED_TIMES_H

#include "common/model/builder/builder.h"

/* With "carry", the time starts again at each point. A time that an event has stored in a variable
 * then lies in the future. */

/* Notes the times that an event stores. Its resets must still contain t. */
void stored_times_note(struct builder *b, const struct model_event *e);
/* Notes an ambiguity if the complete system reads such a time from an earlier point. */
void stored_times_check(struct builder *b);

#endif
