#include "client/library/crew.h"

#include "client/library/entry.h"
#include "common/base/clock.h"
#include "common/system/system.h"
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>

enum {
    CREW_MAX = 1024,
    WAIT_MS = 20, /* between two calls of must_stop: Ctrl-C seems immediate */
    STACK_BYTES =
        8 << 20, /* the default is 128 KiB with musl, and follows `ulimit -s` with glibc */
};

struct crew {
    void (*work)(void *arg, unsigned thread);
    void *arg;
    pthread_mutex_t lock;
    pthread_cond_t ended;
    unsigned running;
    atomic_bool stop;
};

struct member {
    struct crew *crew;
    unsigned thread;
    pthread_t id;
};

static bool is_stopped(void *arg)
{
    struct crew *c = arg;
    return atomic_load(&c->stop);
}

static void *run_member(void *arg)
{
    struct member *m = arg;
    struct crew *c = m->crew;
    struct entry entry;
    entry_begin(&entry, is_stopped, c);
    c->work(c->arg, m->thread);
    entry_end(&entry);
    pthread_mutex_lock(&c->lock);
    c->running--;
    pthread_cond_signal(&c->ended);
    pthread_mutex_unlock(&c->lock);
    return NULL;
}

/* The host's signals are for its own threads. Returns how many have started. */
static unsigned start_members(struct crew *c, struct member *members, unsigned count)
{
    sigset_t all, before;
    unsigned started = 0;
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, STACK_BYTES);
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    c->running = count;
    for (; started < count; started++) {
        members[started] = (struct member){.crew = c, .thread = started + 1};
        if (pthread_create(&members[started].id, &attributes, run_member, &members[started]) != 0)
            break;
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    pthread_attr_destroy(&attributes);
    return started;
}

static void await_members(struct crew *c, bool (*must_stop)(void *arg), void *stop_arg)
{
    pthread_mutex_lock(&c->lock);
    while (c->running > 0) {
        struct timespec until = clock_timespec(clock_now_ns() + (int64_t)WAIT_MS * CLOCK_MS_NS);
        pthread_cond_timedwait(&c->ended, &c->lock, &until);
        pthread_mutex_unlock(&c->lock);
        if (must_stop(stop_arg))
            atomic_store(&c->stop, true);
        pthread_mutex_lock(&c->lock);
    }
    pthread_mutex_unlock(&c->lock);
}

static void run_together(struct crew *c, unsigned count, bool (*must_stop)(void *arg),
                         void *stop_arg)
{
    struct member members[CREW_MAX];
    pthread_condattr_t monotonic;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&c->ended, &monotonic);
    pthread_condattr_destroy(&monotonic);
    unsigned started = start_members(c, members, count);
    pthread_mutex_lock(&c->lock);
    c->running -= count - started;
    pthread_mutex_unlock(&c->lock);
    c->work(c->arg, 0);
    await_members(c, must_stop, stop_arg);
    for (unsigned i = 0; i < started; i++)
        pthread_join(members[i].id, NULL);
    pthread_cond_destroy(&c->ended);
    pthread_mutex_destroy(&c->lock);
}

void crew_run(unsigned threads, void (*work)(void *arg, unsigned thread), void *arg,
              bool (*must_stop)(void *arg), void *stop_arg)
{
    struct crew c = {.work = work, .arg = arg, .lock = PTHREAD_MUTEX_INITIALIZER};
    struct entry entry;
    entry_begin(&entry, must_stop, stop_arg);
    if (threads > 1)
        run_together(&c, (threads < CREW_MAX ? threads : CREW_MAX) - 1, must_stop, stop_arg);
    else
        work(arg, 0);
    entry_end(&entry);
}

unsigned crew_cores(void)
{
    return system_count_cores();
}

int64_t crew_cpu_ns(void)
{
    return clock_cpu_ns();
}

int64_t crew_now_ns(void)
{
    return clock_read_ns(CLOCK_MONOTONIC_COARSE);
}
