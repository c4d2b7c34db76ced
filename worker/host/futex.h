#ifndef WORKER_HOST_FUTEX_H
#define WORKER_HOST_FUTEX_H

#include <stdatomic.h>
#include <stdint.h>

/* Sleeping on a word in memory, without a lock. */

/* Sleeps for timeout_ns, at most a day, if *word is zero. May return early. */
void futex_wait(atomic_uint *word, int64_t timeout_ns);

/* Wakes one thread that sleeps on the word. */
void futex_wake(atomic_uint *word);

#endif
