#ifndef COMMON_JOB_SOLVER_KEY_H
#define COMMON_JOB_SOLVER_KEY_H

#include "common/job/job.h"

/* The values of the key "solver" that name an integrator. The planner decides whether that
 * integrator can take the job. */

enum first_integrator solver_key_get_integrator(const struct job *job);

/* Returns a value as a job file spells it. */
const char *solver_key_get_name(enum job_method solver);

#endif
