/* See tolerance_advice.h. */
#include "common/sweep/tolerance_advice.h"

#include "common/executor/job_model.h"
#include "common/job/parameter_table.h"
#include "common/solver/plan/planner.h"
#include "common/sweep/trial.h"
#include <stdio.h>

#define LOOSE_TOLERANCE 1e-3

static int forecast(void *trial, struct err *err)
{
    const struct trial *t = trial;
    struct job_model *m = job_model_create(parameter_table_base(t->job));
    double *parameter AUTO_FREE = parameter_table_expand_index(t->job, 0);
    (void)err;
    *(bool *)t->outcome = planner_gains_chebyshev_steps(m->model, parameter, LOOSE_TOLERANCE);
    job_model_destroy(m);
    return 0;
}

bool tolerance_advice_write(const struct job *job, const struct trial_limits *limits,
                            char text[TRIAL_TEXT_MAX])
{
    bool gains = false;
    if (job->solver == JOB_AUTO && job->tolerance < LOOSE_TOLERANCE)
        trial_run(job, limits, forecast, &gains);
    if (gains)
        snprintf(
            text, TRIAL_TEXT_MAX,
            "the equations are stiff, as diffusion is: \"tolerance\": 1e-3 would allow "
            "Chebyshev steps, which are expected to be much faster; also set \"atol\" to a size "
            "that you can neglect");
    return gains;
}
