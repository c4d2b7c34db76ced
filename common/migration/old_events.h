#ifndef COMMON_MIGRATION_OLD_EVENTS_H
#define COMMON_MIGRATION_OLD_EVENTS_H

#include "common/job/job.h"
#include "common/json/json.h"
#include "common/model/builder/build.h"

/* In formats 1 and 2, a reset whose condition held at the start waited, even for ever. In format 1,
 * such a stop ended the integration, an event before the initial time was omitted, and a window was
 * cut to the time span. The mean of a condition that stuck on its threshold had a finite error.
 * Up to format 3, the rule for the start had none of the clauses of enum start_clause. */

/* Whether a job that has been read in today's format may fail at a point that had a value in an
 * earlier one. */
bool old_events_may_lose_points(const struct job *job, unsigned format);

/* Both return an owned copy of the member "events", or NULL if a member needs no change. The first
 * states "at_start" wherever today's rule may decide otherwise on the grid of `old`, which is the
 * job in its own format. The second lets all schedules skip their early times. */
struct json_out *old_events_state_starts(const struct json *member, const struct job *old);
struct json_out *old_events_state_schedules(const struct json *member, const struct job *old);

/* Whether today's rule may decide a start otherwise than the format of `old` did, and no value of
 * "at_start" says what that did at all points. */
bool old_events_start_unevenly(const struct job *old);

/* Returns an owned, shallow copy of the events of a stored job, for a comparison with another job.
 * All resets of formats 1 and 2 wait, so they get the key that says so if the other job has it.
 */
struct model_event_text *old_events_adopt_waiting(const struct job *stored, const struct job *job);

#endif
