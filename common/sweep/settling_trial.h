#ifndef COMMON_SWEEP_SETTLING_TRIAL_H
#define COMMON_SWEEP_SETTLING_TRIAL_H

#include "common/job/job.h"
#include "common/sweep/trial_limits.h"

/* Advises "after": 0 if a map of stability spends most of its time on transients that do not
 * settle. It times a few points, and then the unsettled ones among them. */

/* Whether the job gives Newton's solution where its transient does not settle. */
bool settling_trial_applies(const struct job *job);

/* Returns whether it has written any advice. A table of points must be loaded. */
bool settling_trial_advise(const struct job *job, const struct trial_limits *limits,
                           char text[TRIAL_TEXT_MAX]);

#endif
