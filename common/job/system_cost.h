#ifndef COMMON_JOB_SYSTEM_COST_H
#define COMMON_JOB_SYSTEM_COST_H

#include "common/job/job.h"

/* Whether the model's matrices are so large that one step, which cannot be interrupted, takes a
 * large part of a second. Trials then cost too much, and job_point_cost_ns is the only estimate. */
bool job_has_slow_steps(const struct job *job);

#endif
