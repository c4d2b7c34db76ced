/* See entry.h. */
#include "client/library/entry.h"

#include "common/base/clock.h"

/* Between two calls of the host's callbacks. Python's takes the interpreter lock, which another
 * thread may hold for 5 ms. */
enum { POLL_INTERVAL_NS = 20 * CLOCK_MS_NS };

struct interrupt {
    hillsweep_interrupt *callback;
    void *arg;
};

static _Thread_local struct {
    struct entry *entry; /* the innermost; NULL while the host's code runs */
    struct interrupt interrupt;
} thread;

void hillsweep_interrupt_set(hillsweep_interrupt *interrupt, void *arg)
{
    thread.interrupt = (struct interrupt){interrupt, arg};
}

static void leave_host(struct entry *outermost)
{
    fegetenv(&outermost->host_mode);
    fesetenv(FE_DFL_ENV);
    system_locale_enter(&outermost->host_locale);
}

static void return_to_host(const struct entry *outermost)
{
    system_locale_leave(&outermost->host_locale);
    fesetenv(&outermost->host_mode);
}

static struct entry *find_outermost(struct entry *entry)
{
    while (entry->outer)
        entry = entry->outer;
    return entry;
}

/* The callback may call the library again, and may set another interrupt callback for that. */
int entry_report(hillsweep_progress *progress, void *arg, size_t done, size_t points)
{
    struct entry *entry = thread.entry;
    if (!entry)
        return progress(arg, done, points);
    struct interrupt interrupt = thread.interrupt;
    struct cancel_scope hidden;
    cancel_begin(&hidden, NULL, NULL);
    thread.interrupt = (struct interrupt){0};
    thread.entry = NULL;
    return_to_host(find_outermost(entry));
    int rc = progress(arg, done, points);
    leave_host(find_outermost(entry));
    thread.entry = entry;
    thread.interrupt = interrupt;
    cancel_end(&hidden);
    return rc;
}

static int call_interrupt(void *arg, size_t done, size_t points)
{
    const struct interrupt *interrupt = arg;
    (void)done, (void)points;
    return interrupt->callback(interrupt->arg);
}

/* Short calls end before their first callback is due. */
static bool is_due(int64_t *next_ns)
{
    int64_t now = clock_read_ns(CLOCK_MONOTONIC_COARSE);
    if (now < *next_ns)
        return false;
    bool is_first = *next_ns == 0;
    *next_ns = now + POLL_INTERVAL_NS;
    return !is_first;
}

bool entry_is_interrupted(void)
{
    struct interrupt interrupt = thread.interrupt;
    if (!thread.entry || !interrupt.callback)
        return false;
    struct entry *e = find_outermost(thread.entry);
    if (!e->is_interrupted && is_due(&e->next_interrupt_ns))
        e->is_interrupted = entry_report(call_interrupt, &interrupt, 0, 0) != 0;
    return e->is_interrupted;
}

static bool poll_entry(void *arg)
{
    struct entry *e = arg;
    return entry_is_interrupted() ||
           (e->must_stop && is_due(&e->next_poll_ns) && e->must_stop(e->arg));
}

void entry_begin(struct entry *entry, bool (*must_stop)(void *arg), void *arg)
{
    *entry = (struct entry){.outer = thread.entry, .must_stop = must_stop, .arg = arg};
    if (!entry->outer)
        leave_host(entry);
    thread.entry = entry;
    cancel_begin(&entry->scope, poll_entry, entry);
}

void entry_end(struct entry *entry)
{
    cancel_end(&entry->scope);
    thread.entry = entry->outer;
    if (!entry->outer)
        return_to_host(entry);
}
