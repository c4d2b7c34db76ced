#ifndef WORKER_COMPUTE_CHECKPOINT_H
#define WORKER_COMPUTE_CHECKPOINT_H

#include "common/base/buf.h"
#include "common/executor/early_results.h"
#include <stdatomic.h>

/* The checkpoints of a task (common/results/checkpoint_run.h): the one from which it continues,
 * and those that its solver thread writes when the I/O thread asks. The functions below belong to
 * the solver thread, and cover the tasks that are joined to the given one. */

enum { CHECKPOINT_SLOW_POINTS = 3 };

/* The threads share no lock. The solver thread has a report while it is REQUESTED, and the I/O
 * thread has it otherwise. Only the latter allocates its memory (pool.h). */
enum report_phase { REPORT_IDLE, REPORT_REQUESTED, REPORT_READY };

struct checkpoint_report {
    _Atomic(enum report_phase) phase;
    uint64_t uid;        /* of the job */
    uint64_t connection; /* a new value asks for all finished points again */
    struct buf runs;     /* is filled within its capacity */
    size_t wanted_bytes; /* the capacity that the last report with points has needed */
    struct point_failure failure;
    struct running_point slowest[CHECKPOINT_SLOW_POINTS];
    size_t slow_count;
};

/* MARK_OPEN is 0, so the marks can serve as the `is_known` of a job_block. */
enum point_mark { MARK_OPEN, MARK_FINISHED, MARK_SENT, MARK_REUSED };

struct task_checkpoint {
    /* The I/O thread's. */
    bool must_fetch, was_running;
    struct buf saved; /* the runs of the whole tile, from the broker */

    struct checkpoint_report report; /* of joined tasks, only the first has one */

    bool withholds_failures; /* those of all joined tasks, because they may be solved again */
    size_t restored_failure; /* 1 + the first restored point of the task that has failed; or 0 */

    /* The solver thread's, from checkpoint_begin to checkpoint_end. */
    uint8_t *mark; /* [point] */
    size_t restored_points;
    struct line_state *lines; /* the restored ones; they borrow from `saved` */
    size_t line_count;
    size_t next_line;    /* goes first, because it did not fit the last report */
    uint64_t connection; /* to which MARK_SENT refers */
};

struct task;

/* Copies the saved points into the task's result, and marks them. Returns -1 if memory runs out.
 * checkpoint_end must follow in either case. */
int checkpoint_begin(struct task *task);
void checkpoint_end(struct task *task);

/* Copies finished points into the task's result; this is `deliver` of struct early_results. */
void checkpoint_keep(void *task, const uint64_t *index, size_t count, const struct arrays *results);

/* Writes the points that have not been sent into the requested report, and makes it READY. */
void checkpoint_write_report(struct task *task, struct line_states current);

#endif
