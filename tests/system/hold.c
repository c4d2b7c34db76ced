/* See hold.h. */
#include "tests/system/hold.h"

#include "common/base/arena.h"
#include "common/base/clock.h"
#include "common/protocol/wire.h"
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

static atomic_bool is_released;

static void release(int number)
{
    (void)number;
    atomic_store(&is_released, true);
}

__attribute__((constructor)) static void install_handler(void)
{
    sigaction(SIGUSR1, &(struct sigaction){.sa_handler = release, .sa_flags = SA_RESTART}, NULL);
}

void hold_until_released(bool (*must_stop)(void *arg), void *arg)
{
    if (!atomic_load(&is_released))
        fputs("the work is held\n", stderr);
    while (!atomic_load(&is_released) && !must_stop(arg))
        nanosleep(&(struct timespec){.tv_nsec = 5L * CLOCK_MS_NS}, NULL);
}

static bool poll_cancellation(void *unused)
{
    (void)unused;
    cancel_poll();
    return false;
}

void hold_setup(const struct job *job)
{
    if (strcmp(job->name, "held") == 0)
        hold_until_released(poll_cancellation, NULL);
    const int64_t end_ns = clock_cpu_ns() + (int64_t)2 * WIRE_COSTLY_MS * CLOCK_MS_NS;
    while (strcmp(job->name, "costly") == 0 && clock_cpu_ns() < end_ns)
        continue;
}
