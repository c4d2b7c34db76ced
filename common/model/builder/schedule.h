#ifndef COMMON_MODEL_BUILDER_SCHEDULE_H
#define COMMON_MODEL_BUILDER_SCHEDULE_H

#include "common/model/builder/builder.h"

/* Timed events. Their condition is the time since the nearest of their times: a sawtooth that rises
 * through zero at each of them. It is NaN at a point whose times are not valid. */

/* Reads the keys "at", or "every", "from" and "count". The model must have its times. */
int schedule_read(struct builder *b, const struct model_event_text *text, node_id *condition);

#endif
