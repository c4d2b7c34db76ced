#ifndef COMMON_SWEEP_TRIAL_LIMITS_H
#define COMMON_SWEEP_TRIAL_LIMITS_H

#include <stdbool.h>
#include <stdint.h>

enum { TRIAL_TEXT_MAX = 400 }; /* bytes of the advice that results from a trial */

/* How long a trial (trial.h) may take. */
struct trial_limits {
    double seconds;               /* of processor time, for the whole trial */
    int64_t (*cpu_ns)(void);      /* the processor time of the calling thread */
    bool (*must_stop)(void *arg); /* may be NULL */
    void *arg;
};

#endif
