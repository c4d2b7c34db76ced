#ifndef COMMON_SWEEP_RUNNING_ADVICE_H
#define COMMON_SWEEP_RUNNING_ADVICE_H

#include "common/job/job.h"
#include "common/sweep/trial_limits.h"

/* Decides when a running job gets its trials of "max_steps" (step_trial.h) and of "error_control"
 * (control_trial.h). `run` and Python both follow this schedule. */

enum running_trial {
    RUNNING_TRIAL_STEPS = 1,
    RUNNING_TRIAL_MORE_STEPS = 2, /* a longer one, if the first was not conclusive */
    RUNNING_TRIAL_CONTROL = 4,
};

/* Initialise it with the job and zeros. */
struct running_advice {
    const struct job *job; /* borrowed */
    unsigned finished;     /* the set of trials that need not run any more */
    enum running_trial due;
    char text[TRIAL_TEXT_MAX]; /* the advice of the last trial, or "" */
};

/* Selects the trial that is due when this fraction of the job has taken so many seconds. Returns
 * the seconds that it may take, or 0 if none is due. */
double running_advice_schedule(struct running_advice *a, double elapsed_s, double fraction);

/* Runs that trial, and writes the text. */
void running_advice_try(struct running_advice *a, const struct trial_limits *limits);

#endif
