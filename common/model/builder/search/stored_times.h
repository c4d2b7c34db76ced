#ifndef COMMON_MODEL_BUILDER_SEARCH_STORED_TIMES_H
#define COMMON_MODEL_BUILDER_SEARCH_STORED_TIMES_H

#include "common/model/builder/builder.h"

/* Warns if the event stores the time in a variable that "carry" passes on. The time starts again at
 * each point, so the stored one then lies in the future. The resets must still contain t. */
void stored_times_warn(struct builder *b, const struct model_event *e);

#endif
