#ifndef COMMON_MIGRATION_OLD_WINDOWS_H
#define COMMON_MIGRATION_OLD_WINDOWS_H

#include "common/job/job.h"
#include "common/json/json.h"

/* Up to format 2, the second argument of max or min was a window only if it was a bare comparison.
 */

/* Returns an owned copy of a member of a job, in which max(x, (t > 1)) is fmax(x, (t > 1)); or NULL
 * if the member has no such call. */
struct json_out *old_windows_state_meaning(const struct json *member, const struct job *old);

#endif
