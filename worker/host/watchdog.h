#ifndef WORKER_HOST_WATCHDOG_H
#define WORKER_HOST_WATCHDOG_H

#include "common/base/err.h"
#include <stdbool.h>

/* Interrupts the calling thread at regular intervals of its own processor time, so that a thread
 * that sleeps or is starved never counts as stalled. Only Linux has a watchdog. */

enum { WATCHDOG_TICK_MS = 20 };

/* Runs in a signal handler. It may leave by longjmp only if may_unwind is set: otherwise the thread
 * was interrupted in the C library, and may hold a lock. */
typedef void watchdog_tick_fn(bool may_unwind);

[[nodiscard]] int watchdog_start(watchdog_tick_fn *on_tick, struct err *err);

/* Does nothing if the thread has no watchdog. */
void watchdog_stop(void);

#endif
