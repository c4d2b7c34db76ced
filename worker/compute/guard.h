#ifndef WORKER_COMPUTE_GUARD_H
#define WORKER_COMPUTE_GUARD_H

#include "common/base/err.h"
#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Stops a solver that is cancelled, stalls or needs too much memory, with or without its
 * cooperation, so that one job cannot take a worker away from all others. The solver is unwound to
 * its arena (common/base/arena.h): at its next cancel_poll or allocation, or by a watchdog if it
 * does not poll. Every function here concerns the calling thread. */

struct guard_limits {
    int64_t stall_ms;    /* processor time between two calls of guard_note_progress; 0: no limit */
    size_t memory_bytes; /* of the process; 0: no limit */
    size_t last_resort_bytes; /* a larger limit for work that would otherwise fail, or 0 */
};

/* Prepares one of `threads` solver threads. After -1 there is no watchdog and no stall limit, but
 * everything else works. */
[[nodiscard]] int guard_open(const struct guard_limits *limits, unsigned threads, struct err *err);
void guard_close(void);

/* Runs work(arg), and stops it once *cancel is set or a limit is exceeded. Returns -1 with
 * ERR_TIMED_OUT or ERR_NO_MEMORY in the latter case, in which its results must not be used. */
[[nodiscard]] int guard_run(void (*work)(void *arg), void *arg, const atomic_bool *cancel,
                            bool is_last_resort, struct err *err);

void guard_note_progress(void);

/* Sets the error of a job that has run out of memory; returns -1. */
int guard_explain_memory(struct err *err);

#endif
