#ifndef COMMON_SWEEP_CONTROL_TRIAL_H
#define COMMON_SWEEP_CONTROL_TRIAL_H

#include "common/job/job.h"
#include "common/sweep/trial_limits.h"

/* Measures what the global errors of a long job cost, by solving a few of its points with and
 * without them. `check`, `run` and Python give their advice on "error_control" from this trial. */

#define CONTROL_TRIAL_LONG_S 60.0 /* a shorter job gets no advice */

/* All members are 0 if the trial does not apply to the job, or has found nothing in its time. */
struct control_trial {
    double point_ns;       /* with global errors */
    double factor;         /* that time over the time without them */
    bool is_lower_bound;   /* both are, because the points with global errors did not finish */
    bool suits_statistics; /* all outputs are time averages, and their errors were finite */
    bool gains_errors;     /* in addition, most of their global errors were infinite */
};

/* Whether the job has global errors, and would also be valid with local control. */
bool control_trial_applies(const struct job *job);

/* For a running job, of which this fraction is done after so many seconds. Returns the seconds that
 * a trial may take now, or 0 if the job is too short, or if it is too early or too late. */
double control_trial_allot_time(double elapsed_s, double fraction);

/* A table of points must be loaded. */
struct control_trial control_trial_run(const struct job *job, const struct trial_limits *limits);

/* Writes the advice. Returns false if there is none, because too little would be gained. */
bool control_trial_advise(const struct job *job, const struct control_trial *trial,
                          char text[TRIAL_TEXT_MAX]);

#endif
