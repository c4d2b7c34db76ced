#ifndef COMMON_SWEEP_STEP_TRIAL_H
#define COMMON_SWEEP_STEP_TRIAL_H

#include "common/job/job.h"
#include "common/sweep/trial_limits.h"

/* Foresees that points of a long job will reach "max_steps". It integrates the beginning of a few
 * points, and extrapolates the steps of the slowest one to its whole time span. The outcome is only
 * a warning, because a solution may still settle later.
 *
 * Jobs with noise and searches are left out. Their methods give up early by themselves. */

struct step_trial {
    bool is_conclusive; /* a longer trial would tell no more */
    double steps;    /* that a point is expected to need, if they exceed the limit; otherwise 0 */
    bool is_growing; /* the steps became shorter during the trial, so it may need far more */
};

/* Whether the job is of a kind that is tried, and a point could reach the limit in this time. */
bool step_trial_applies(const struct job *job, double seconds);

/* A table of points must be loaded. */
struct step_trial step_trial_run(const struct job *job, const struct trial_limits *limits);

/* Writes the warning, which names a sufficient limit. Returns false if there is none. */
bool step_trial_advise(const struct job *job, const struct step_trial *trial,
                       char text[TRIAL_TEXT_MAX]);

#endif
