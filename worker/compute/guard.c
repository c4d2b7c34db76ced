/* See guard.h. The watchdog is a timer on the thread's own processor clock, so a thread that sleeps
 * or is starved never counts as stalled. Its signal handler unwinds the solver only while the
 * thread executes the program's own code, since the C library may hold a lock; otherwise it tries
 * again at the next tick. */
#include "worker/compute/guard.h"

#include "common/base/arena.h"
#include "common/host/quota.h"
#include <signal.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

#ifndef sigev_notify_thread_id /* glibc before 2.41 has the field but not its documented name */
#define sigev_notify_thread_id _sigev_un._tid
#endif

enum {
    TICK_MS = 20,
    GRACE_MS = 100,         /* for a solver to notice by itself that it must stop */
    MEASURE_BYTES = 1 << 20 /* of growth between two measurements of the resident memory */
};

static _Thread_local struct {
    struct guard_limits limits;
    size_t small_bytes; /* a task that holds less is never blamed for a lack of memory */
    size_t measured_bytes;
    struct cancel_scope scope;
    bool has_timer;
    timer_t timer;
    /* Shared with the signal handler. */
    const atomic_bool *volatile cancel; /* NULL outside guard_run */
    volatile int64_t stalled_ms, overdue_ms;
    volatile enum err_code exceeded;
} guard;

static bool must_stop(void *arg)
{
    (void)arg;
    return guard.exceeded != ERR_NONE || atomic_load_explicit(guard.cancel, memory_order_relaxed);
}

/* --- the watchdog ---------------------------------------------------------------------------- */

/* The bounds of the program's own code, from the linker. */
extern const char program_start[] __asm__("__executable_start");
extern const char program_end[] __asm__("etext");

static bool is_in_own_code(const ucontext_t *context)
{
#if defined(__SANITIZE_THREAD__)
    uintptr_t address = 0; /* ThreadSanitizer cannot follow a longjmp out of a signal handler */
    (void)context;
#elif defined(__x86_64__)
    uintptr_t address = (uintptr_t)context->uc_mcontext.gregs[REG_RIP];
#elif defined(__aarch64__)
    uintptr_t address = context->uc_mcontext.pc;
#else
    uintptr_t address = 0; /* unknown, so the solver is stopped only when it polls */
    (void)context;
#endif
    return address >= (uintptr_t)program_start && address < (uintptr_t)program_end;
}

static void on_tick(int signal, siginfo_t *info, void *context)
{
    (void)signal, (void)info;
    if (!guard.cancel)
        return;
    guard.stalled_ms += TICK_MS;
    if (guard.stalled_ms > guard.limits.stall_ms && guard.exceeded == ERR_NONE)
        guard.exceeded = ERR_TIMED_OUT;
    if (must_stop(NULL))
        guard.overdue_ms += TICK_MS;
    if (guard.overdue_ms > GRACE_MS && is_in_own_code(context))
        cancel_interrupt();
}

/* SA_NODEFER: the signal must not stay blocked after the handler has been left by longjmp. */
static void handle_ticks(void)
{
    struct sigaction action = {.sa_sigaction = on_tick,
                               .sa_flags = SA_SIGINFO | SA_RESTART | SA_NODEFER};
    sigset_t ticks;
    sigaction(SIGVTALRM, &action, NULL);
    sigemptyset(&ticks);
    sigaddset(&ticks, SIGVTALRM);
    pthread_sigmask(SIG_UNBLOCK, &ticks, NULL);
}

static int start_watchdog(struct err *err)
{
    handle_ticks();
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGVTALRM};
    event.sigev_notify_thread_id = gettid();
    const struct timespec tick = {.tv_nsec = TICK_MS * 1000000L};
    guard.has_timer = timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &guard.timer) == 0;
    if (!guard.has_timer || timer_settime(guard.timer, 0, &(struct itimerspec){tick, tick}, NULL))
        return err_errno(err, ERR_OTHER,
                         "cannot start the timer that detects a stuck solver thread");
    return 0;
}

/* --- memory ---------------------------------------------------------------------------------- */

/* The resident size covers all threads and jobs, but not blocks that are still untouched. */
static bool may_allocate(void *arg, size_t held_bytes, size_t more_bytes)
{
    (void)arg;
    size_t bytes = held_bytes + more_bytes, limit = guard.limits.memory_bytes;
    if (bytes < guard.small_bytes || bytes < guard.measured_bytes + MEASURE_BYTES)
        return true;
    guard.measured_bytes = bytes;
    if (bytes <= limit && quota_resident_bytes() + more_bytes <= limit)
        return true;
    guard.exceeded = ERR_NO_MEMORY;
    return false;
}

/* --- a thread -------------------------------------------------------------------------------- */

int guard_open(const struct guard_limits *limits, unsigned threads, struct err *err)
{
    guard.limits = *limits;
    guard.small_bytes = limits->memory_bytes ? limits->memory_bytes / 4 / threads : SIZE_MAX;
    return limits->stall_ms > 0 ? start_watchdog(err) : 0;
}

void guard_close(void)
{
    if (guard.has_timer)
        timer_delete(guard.timer);
    guard.has_timer = false;
}

int guard_run(void (*work)(void *arg), void *arg, const atomic_bool *cancel, struct err *err)
{
    guard.stalled_ms = guard.overdue_ms = 0;
    guard.measured_bytes = 0;
    guard.exceeded = ERR_NONE;
    guard.cancel = cancel;
    cancel_begin(&guard.scope, must_stop, NULL);
    guard.scope.may_allocate = may_allocate;
    work(arg);
    cancel_end(&guard.scope);
    guard.cancel = NULL;
    if (guard.exceeded != ERR_TIMED_OUT)
        return guard.exceeded == ERR_NONE ? 0 : guard_explain_memory(err);
    err_set(err, ERR_TIMED_OUT, "the solver made no progress in %g s of processor time",
            (double)guard.limits.stall_ms / 1000);
    return err_hint(
        err,
        "check the equations for singularities, or start the workers with a larger --stall-limit");
}

void guard_note_progress(void)
{
    guard.stalled_ms = guard.overdue_ms = 0;
}

int guard_explain_memory(struct err *err)
{
    err_set(err, ERR_NO_MEMORY, "the worker has run out of memory; its limit is %.0f MB",
            (double)guard.limits.memory_bytes / 1e6);
    return err_hint(err, "use fewer output times or threads, or a worker with more memory");
}
