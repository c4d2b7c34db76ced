#ifndef WORKER_COMPUTE_EXPLAIN_H
#define WORKER_COMPUTE_EXPLAIN_H

#include "worker/compute/task.h"

/* For a task that is solved but not yet coded: if it has a failed point below *first_failed, lowers
 * that, and solves the point again to fill task->failure. Tiles come roughly in order, so this
 * happens only a few times in a job. The point may be slow, so its solver yields to `progress`. */
void explain_first_failure(struct task *task, const struct progress *progress);

#endif
