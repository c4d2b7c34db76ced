#ifndef COMMON_MIGRATION_OLD_DEFAULTS_H
#define COMMON_MIGRATION_OLD_DEFAULTS_H

#include "common/job/job.h"
#include "common/json/json.h"

/* The defaults of format 1 that today's format can state. */

/* Whether a job has a key whose default of "after" or "at" may have changed. */
bool old_defaults_may_affect_search(const struct json *root);
/* Whether such a default does affect a job that has been read without the old one. */
bool old_defaults_affect_search(const struct job *job);

/* These return an owned copy of a member of a job, or NULL for one that they do not concern. The
 * first states "after" and "at", and the second the defaults within "find" and "data". */
struct json_out *old_defaults_state_search(const struct json *member, const struct job *old);
struct json_out *old_defaults_state_members(const struct json *member, const struct job *old);

#endif
