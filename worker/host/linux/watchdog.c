/* See watchdog.h: a POSIX timer that signals its own thread. */
#include "worker/host/watchdog.h"

#include <signal.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

#ifndef sigev_notify_thread_id /* glibc before 2.41 has the field but not its documented name */
#define sigev_notify_thread_id _sigev_un._tid
#endif

static _Thread_local struct {
    watchdog_tick_fn *on_tick;
    bool has_timer;
    timer_t timer;
} watchdog;

/* The bounds of the program's own code, from the linker. See also static.ld. */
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

static void on_signal(int signal, siginfo_t *info, void *context)
{
    (void)signal, (void)info;
    if (watchdog.on_tick)
        watchdog.on_tick(is_in_own_code(context));
}

/* SA_NODEFER: the signal must not stay blocked after the handler has been left by longjmp. */
static void handle_ticks(void)
{
    struct sigaction action = {.sa_sigaction = on_signal,
                               .sa_flags = SA_SIGINFO | SA_RESTART | SA_NODEFER};
    sigset_t ticks;
    sigaction(SIGVTALRM, &action, NULL);
    sigemptyset(&ticks);
    sigaddset(&ticks, SIGVTALRM);
    pthread_sigmask(SIG_UNBLOCK, &ticks, NULL);
}

int watchdog_start(watchdog_tick_fn *on_tick, struct err *err)
{
    watchdog.on_tick = on_tick;
    handle_ticks();
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGVTALRM};
    event.sigev_notify_thread_id = (pid_t)syscall(SYS_gettid);
    const struct timespec tick = {.tv_nsec = WATCHDOG_TICK_MS * 1000000L};
    watchdog.has_timer = timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &watchdog.timer) == 0;
    if (!watchdog.has_timer ||
        timer_settime(watchdog.timer, 0, &(struct itimerspec){tick, tick}, NULL))
        return err_errno(err, ERR_OTHER,
                         "cannot start the timer that detects a stuck solver thread");
    return 0;
}

void watchdog_stop(void)
{
    if (watchdog.has_timer)
        timer_delete(watchdog.timer);
    watchdog.has_timer = false;
}
