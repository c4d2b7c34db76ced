/* See priority.h. The priority class stays normal, since it also applies to the I/O threads. */
#include "worker/host/priority.h"

#include <windows.h>

/* Windows has no counterpart of session weights or of the out-of-memory killer. */
void priority_lower_process(double share, unsigned threads)
{
    (void)share, (void)threads;
}

/* Priorities are strict: a thread gets either an equal share of a busy core, or almost none. */
void priority_lower_thread(double share)
{
    if (share < 0.5)
        SetThreadPriority(GetCurrentThread(), THREAD_PRIORITY_IDLE);
}
