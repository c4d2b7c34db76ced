#ifndef WORKER_COMPUTE_EXPLAIN_H
#define WORKER_COMPUTE_EXPLAIN_H

#include "worker/compute/task.h"

/* Finds why the first failed point of a job has failed. */

struct executor;

/* Copies the reason from the executor that has just solved the task. It does not if the method
 * solves a grid in its own order, since the reason may then belong to a later point. */
void explain_keep_reason(struct task *task, const struct executor *e);

/* For a task that is solved but not yet coded: if it has a failed point below *first_failed, lowers
 * that, and completes task->failure. If no reason was kept, the point is solved again, and its
 * solver yields to `progress`. Tiles come roughly in order, so that happens only a few times in a
 * job. */
void explain_first_failure(struct task *task, const struct progress *progress);

#endif
