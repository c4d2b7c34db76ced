/* Stands in for crew.c and entry.c in a browser, which has one thread, one floating-point mode and
 * one locale, and cancels work by ending the module. */
#include "client/library/crew.h"
#include "client/library/entry.h"

void crew_run(unsigned threads, void (*work)(void *arg, unsigned thread), void *arg,
              bool (*must_stop)(void *arg), void *stop_arg)
{
    (void)threads, (void)must_stop, (void)stop_arg;
    work(arg, 0);
}

unsigned crew_cores(void)
{
    return 1;
}

int64_t crew_cpu_ns(void)
{
    return 0;
}

int64_t crew_now_ns(void)
{
    return 0;
}

void entry_begin(struct entry *entry, bool (*must_stop)(void *arg), void *arg)
{
    (void)entry, (void)must_stop, (void)arg;
}

void entry_end(struct entry *entry)
{
    (void)entry;
}

bool entry_is_interrupted(void)
{
    return false;
}

int entry_report(hillsweep_progress *progress, void *arg, size_t done, size_t points)
{
    return progress(arg, done, points);
}
