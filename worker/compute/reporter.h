#ifndef WORKER_COMPUTE_REPORTER_H
#define WORKER_COMPUTE_REPORTER_H

#include "worker/compute/task.h"

/* Connects an executor to the checkpoints of the task that it solves (checkpoint.h), and answers
 * the I/O thread's requests at the solver's yields. */

struct reporter {
    struct task *task;
    struct executor *executor;
    struct early_results early;
    struct progress outer;
    uint64_t cpu_ms; /* of the task, at the last yield */
};

/* Restores the task's saved points, and replaces *progress by the one that the solver must use. It
 * does neither unless each point of the job is solved on its own, with the same bytes on every
 * machine. Returns -1 if memory runs out; reporter_fini must follow in either case. */
int reporter_init(struct reporter *r, struct task *task, struct executor *e,
                  struct progress *progress);
void reporter_fini(struct reporter *r);

#endif
