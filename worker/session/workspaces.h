#ifndef WORKER_SESSION_WORKSPACES_H
#define WORKER_SESSION_WORKSPACES_H

#include "worker/compute/pool.h"
#include "worker/session/jobs.h"

/* Decides which tasks may run together when memory is short. Pure. A zeroed struct is valid.
 *
 * Normally each thread has a workspace for each job. When a task runs out of memory, its piece is
 * put back, the running tasks end, and all workspaces are freed. From then on that job is *large*:
 * it never runs beside another job, and each further shortage halves its number of threads. It
 * fails only if it does not fit alone on one thread. */

struct workspaces {
    bool is_short;      /* a task has run out of memory since the workspaces were last freed */
    uint32_t large_job; /* the job that has the memory to itself; 0: none */
};

/* Notes that a task has run out of memory. Returns false if another attempt is pointless. */
bool workspaces_note_shortage(struct workspaces *w, struct jobs *jobs, const struct pool *pool,
                              const struct task *task);

/* Whether the pool must run empty and all workspaces be freed before this task, which may be NULL.
 */
bool workspaces_need_reset(const struct workspaces *w, const struct jobs *jobs,
                           const struct task *next);
/* Frees all workspaces. The pool must be empty. */
void workspaces_reset(struct workspaces *w, struct jobs *jobs, const struct task *next);

/* Gives a task its workspace. Returns false if it must wait for one. */
bool workspaces_assign(const struct jobs *jobs, const struct pool *pool, struct task *task);

#endif
