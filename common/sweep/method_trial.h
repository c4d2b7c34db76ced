#ifndef COMMON_SWEEP_METHOD_TRIAL_H
#define COMMON_SWEEP_METHOD_TRIAL_H

#include "common/job/job.h"
#include "common/sweep/trial_limits.h"

/* Looks for a value of "solver" that solves a few points of a long job at least twice as fast, and
 * loses no point and no finite error. Each one runs for no longer than the job's own method did. */

struct method_trial {
    const char *solver; /* the fastest such value, or NULL; static */
    double factor;      /* the time of the job's own method over its time */
};

struct method_trial method_trial_run(const struct job *job, const struct trial_limits *limits);

#endif
