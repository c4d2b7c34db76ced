#ifndef COMMON_MIGRATION_OLD_CHECKS_H
#define COMMON_MIGRATION_OLD_CHECKS_H

#include "common/job/job.h"

/* Each format has added checks that fail ambiguous points. The waiver of an earlier format
 * (model/builder/waiver.h) leaves them out of the model. */

/* Whether today's checks may fail a point of a job, or extend one of its windows. `old` is the same
 * job in its own format. */
bool old_checks_may_differ(const struct job *today, const struct job *old);

#endif
