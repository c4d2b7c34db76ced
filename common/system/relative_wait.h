#ifndef COMMON_SYSTEM_RELATIVE_WAIT_H
#define COMMON_SYSTEM_RELATIVE_WAIT_H

/* Condition variables on the monotonic clock, for systems that offer only a relative timeout. All
 * deadlines of pthread_cond_timedwait are taken as monotonic. */

#include "common/base/clock.h"
#include <pthread.h>

static inline int relative_wait(pthread_cond_t *condition, pthread_mutex_t *mutex,
                                const struct timespec *deadline)
{
    int64_t left_ns = (int64_t)deadline->tv_sec * CLOCK_S_NS + deadline->tv_nsec - clock_now_ns();
    struct timespec left = clock_timespec(left_ns > 0 ? left_ns : 0);
    return pthread_cond_timedwait_relative_np(condition, mutex, &left);
}

#define pthread_condattr_setclock(attributes, clock) ((void)0)
#define pthread_cond_timedwait                       relative_wait

#endif
