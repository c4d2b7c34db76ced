/* See settling_trial.h. Without its fallback, the job has no values where it does not settle. */
#include "common/sweep/settling_trial.h"

#include "common/job/parameter_table.h"
#include "common/model/search.h"
#include "common/sweep/trial.h"
#include <math.h>
#include <stdio.h>

#define TARGET_SHARE 0.1 /* of the trial's time, for the first timing */

bool settling_trial_applies(const struct job *job)
{
    const struct model *m = parameter_table_base(job)->model;
    return m != NULL && m->search != NULL && m->search->steady.falls_back &&
           m->search->steady.has_transient && m->search->find.count == 0;
}

static void keep_unsettled_points(struct trial *t)
{
    size_t count = 0;
    for (size_t i = 0; i < t->count; i++)
        if (isnan(t->results.value[0][i * job_output_values(t->job, 0)]))
            t->index[count++] = t->index[i];
    t->count = count;
}

static int measure_share(void *trial, struct err *err)
{
    struct trial *t = trial;
    struct trial_variant *v = &t->variant[0];
    const double budget_ns = 1e9 * t->limits->seconds;
    struct model *m = model_copy(v->job.model);
    (void)err;
    m->search->steady.falls_back = false;
    v->job.model = m;
    if (!trial_plan(t, v))
        return 0;
    const struct trial_timing all = trial_time_first(t, v, TARGET_SHARE * budget_ns, budget_ns / 2);
    keep_unsettled_points(t);
    if (all.is_finished && t->count > 0)
        *(double *)t->outcome = trial_time(t, v, budget_ns).ns / all.ns;
    return 0;
}

bool settling_trial_advise(const struct job *job, const struct trial_limits *limits,
                           char text[TRIAL_TEXT_MAX])
{
    double share = 0;
    if (settling_trial_applies(job))
        trial_run(job, limits, measure_share, &share);
    snprintf(text, TRIAL_TEXT_MAX,
             "most of the run time goes into points that do not settle: \"after\": 0 in \"steady\" "
             "omits the transient, and gives the solution of Newton's method at every point");
    return share > 0.5;
}
