#ifndef WORKER_COMPUTE_SEMAPHORE_H
#define WORKER_COMPUTE_SEMAPHORE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* A counting semaphore that holds no lock and has deadlines on the monotonic clock. libuv's
 * semaphore has no deadlines, and sem_clockwait exists only in glibc 2.30 and later. A zeroed
 * semaphore is ready for use. */

#define SEMAPHORE_NO_DEADLINE INT64_MAX

struct semaphore {
    atomic_uint count;
};

void semaphore_post(struct semaphore *s);

/* Decrements the count. Returns false if it is still zero at deadline_ns (see clock_now_ns). */
bool semaphore_wait(struct semaphore *s, int64_t deadline_ns);

#endif
