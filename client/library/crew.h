#ifndef CLIENT_LIBRARY_CREW_H
#define CLIENT_LIBRARY_CREW_H

#include <stdbool.h>
#include <stdint.h>

/* The one file of the library that knows threads. alone.c stands in for it where there are
 * none. */

/* work(arg, i) runs on each of `threads` threads, i = 0 on the caller's, each within an entry
 * (entry.h). Where the system grants fewer, fewer run. The caller's thread calls must_stop every
 * few milliseconds; true cancels the work of all threads. Returns when all have ended. */
void crew_run(unsigned threads, void (*work)(void *arg, unsigned thread), void *arg,
              bool (*must_stop)(void *arg), void *stop_arg);

/* The cores that this process may use. */
unsigned crew_cores(void);

/* The processor time of the calling thread. */
int64_t crew_cpu_ns(void);

/* A monotonic time that is cheap to read, and accurate to a few milliseconds. */
int64_t crew_now_ns(void);

#endif
