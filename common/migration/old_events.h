#ifndef COMMON_MIGRATION_OLD_EVENTS_H
#define COMMON_MIGRATION_OLD_EVENTS_H

#include "common/job/job.h"
#include "common/json/json.h"

/* In format 1, a stop that held at the start ended the integration, an event before the initial
 * time was omitted, and a window was cut to the time span. Today such points fail. The mean of a
 * condition that stuck on its threshold had a finite error. */

/* Whether that may happen to a point of the job's grid. */
bool old_events_may_differ(const struct job *job);

/* Returns an owned copy of the member "events" that states the old meaning of each event, or NULL
 * for any other member. */
struct json_out *old_events_state_meaning(const struct json *member, const struct job *old);

#endif
