#ifndef WORKER_COMPUTE_TASK_H
#define WORKER_COMPUTE_TASK_H

#include "common/base/buf.h"
#include "common/base/err.h"
#include "common/sweep/tile_result.h"
#include "common/results/point_failure.h"
#include "worker/compute/checkpoint.h"
#include "worker/compute/job_solver.h"
#include <stdatomic.h>
#include <stdint.h>

/* What a solver thread does in one go (pool.h). The I/O thread makes it, a solver thread has it
 * until it is collected, except for what is atomic. Of joined tasks, the pool knows only the first,
 * which has the progress and the outcome of all. */

enum task_kind { TASK_BUILD, TASK_SOLVE };

/* See pool_recall. */
struct task_suspension {
    atomic_bool is_recalled;
    bool has_returned;      /* the task was collected unfinished */
    bool has_overtaken;     /* BUILD: other tasks were suspended for it, and hold memory */
    _Atomic(void *) thread; /* the thread that sleeps in the middle of the task, or NULL */
};

struct task {
    enum task_kind kind;
    uint32_t job;
    struct job_solver *solver; /* borrowed until the task is collected */
    uint64_t id;               /* SOLVE: the piece, see leases.h */
    uint32_t tile, first, count;
    bool is_joint;         /* SOLVE: its lease is a joint one */
    struct task *joined;   /* SOLVE: the next tile that the same thread solves with it; owned */
    unsigned thread_limit; /* SOLVE: of a job that is short of memory; else 0 */
    unsigned workspace;    /* with a thread_limit: the one to use instead of the thread's own */
    struct buf input;               /* SOLVE: of the whole tile (tile_input.h); mostly empty */
    struct tile_result *result;     /* SOLVE: the answer, coded unless failed; owned */
    _Atomic uint64_t *first_failed; /* SOLVE: the job's, see explain.h; borrowed like the solver */
    struct point_failure failure;   /* SOLVE: of a failed point before it; else no reason */

    atomic_bool cancel;                               /* set by pool_cancel */
    _Atomic uint64_t points_done, milestones, cpu_ns; /* so far; read by anybody */
    _Atomic uint64_t partial;                         /* likewise; as in struct wire_progress */
    atomic_bool is_lockstep;                          /* likewise */

    struct task_suspension suspension;
    struct task_checkpoint checkpoint;

    int failed;
    struct err err;    /* ERR_TIMED_OUT, ERR_NO_MEMORY: see guard.h */
    struct task *next; /* among the finished */
};

struct task *task_create(enum task_kind kind, struct job_solver *solver); /* returns owned */
void task_destroy(struct task *t); /* with what it owns, not the solver; NULL is fine */

static inline bool task_is_suspended(const struct task *t)
{
    return atomic_load(&t->suspension.thread) != NULL;
}

#endif
