#ifndef COMMON_MODEL_BUILDER_SCHEDULE_H
#define COMMON_MODEL_BUILDER_SCHEDULE_H

#include "common/model/builder/builder.h"

/* Timed events. Each listed time is a part (model.h), whose condition is the time since then. The
 * condition for an interval is the time since the nearest tick: a sawtooth that rises through zero
 * at each of them. It is NaN at a point whose times are not valid. */

enum { SCHEDULE_TIMES_MAX = 256 }; /* a step may have to check each of them */

struct schedule {
    node_id time[SCHEDULE_TIMES_MAX]; /* at which each part fires */
    node_id origin;                   /* from which those times are computed */
};

/* Reads the keys "at", or "every", "from" and "count", and adds the event without resets. The model
 * must have its times. */
int schedule_read(struct builder *b, const struct model_event_text *text, struct schedule *out);

/* Reads the key "count" of any event. Leaves *out as it is if there is none. */
int schedule_read_count(struct builder *b, const struct model_event_text *text, node_id *out);

#endif
