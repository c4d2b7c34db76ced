/* See semaphore.h. */
#include "worker/compute/semaphore.h"

#include "common/base/clock.h"
#include "worker/host/futex.h"

#define SLEEP_MAX_NS (3600 * (int64_t)CLOCK_S_NS)

static bool try_decrement(struct semaphore *s)
{
    unsigned count = atomic_load(&s->count);
    while (count > 0)
        if (atomic_compare_exchange_weak(&s->count, &count, count - 1))
            return true;
    return false;
}

void semaphore_post(struct semaphore *s)
{
    atomic_fetch_add(&s->count, 1);
    futex_wake(&s->count);
}

bool semaphore_wait(struct semaphore *s, int64_t deadline_ns)
{
    while (!try_decrement(s)) {
        const int64_t left_ns = deadline_ns - clock_now_ns();
        if (left_ns <= 0)
            return false;
        futex_wait(&s->count, left_ns < SLEEP_MAX_NS ? left_ns : SLEEP_MAX_NS);
    }
    return true;
}
