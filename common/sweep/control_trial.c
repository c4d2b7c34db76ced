/* See control_trial.h. The trial without global errors comes first, because it is cheap, and shows
 * how many points the time allows. It uses statistical control if the outputs permit that, which
 * costs about as much as local control. */
#include "common/sweep/control_trial.h"

#include "common/job/error_control.h"
#include "common/job/noise_key.h"
#include "common/job/search_keys.h"
#include "common/model/averages.h"
#include "common/model/search.h"
#include "common/sweep/trial.h"
#include <math.h>
#include <stdio.h>

#define FACTOR_MIN   3   /* a smaller gain is not worth the errors */
#define FINITE_SHARE 0.8 /* of the trial errors; points near a bifurcation may not have settled */

/* When a running job gets its trial, and how long that may take. */
#define EARLIEST_S   3
#define LATEST_SHARE 0.5
#define RUN_SHARE    0.02
#define SECONDS_MAX  20

/* The shares of the time that a trial without errors may take, and should take. The trial with
 * errors may be far slower. */
#define LOCAL_SHARE  0.25
#define TARGET_SHARE (1.0 / 40)

bool control_trial_applies(const struct job *job)
{
    return error_control_name(job) == NULL && error_control_may_be_local(job) &&
           !job_has_noise(job) && job->solver != JOB_GSL;
}

double control_trial_allot_time(double elapsed_s, double fraction)
{
    if (elapsed_s < EARLIEST_S || !(fraction > 0 && fraction < LATEST_SHARE) ||
        elapsed_s < CONTROL_TRIAL_LONG_S * fraction)
        return 0;
    return fmin(RUN_SHARE * elapsed_s / fraction, SECONDS_MAX);
}

/* ---- the two variants ---- */

static bool has_only_averages(const struct job *job, const struct model *m)
{
    return !job_has_unknowns(job) && averages_count_outputs(m, AVERAGE_ERROR_NONE) == 0 &&
           averages_count_outputs(m, AVERAGE_ERROR_STATISTICAL) > 0;
}

static void remove_global_errors(struct job *job)
{
    job->has_statistical_control = job->errors = has_only_averages(job, job->model);
    job->has_local_control = !job->has_statistical_control;
    if (job->has_local_control)
        return;
    struct model *m = model_copy(job->model);
    m->has_statistical_control = true;
    if (m->search != NULL)
        m->search->stage[SEARCH_RESULTS]->has_statistical_control = true;
    job->model = m;
}

/* ---- the comparison ---- */

static double find_finite_share(const struct trial *t)
{
    size_t finite = 0, all = 0;
    for (size_t k = 0; k < t->job->output_count; k++)
        for (size_t i = 0; i < t->count * job_output_values(t->job, k); i++, all++)
            finite += isfinite(t->results.error[k][i]) != 0;
    return (double)finite / (double)all;
}

static bool have_all_failed(const struct trial *t)
{
    bool have = true;
    for (size_t i = 0; i < t->count; i++)
        have &= t->results.status[i] == POINT_FAILED;
    return have;
}

static int compare_controls(void *trial, struct err *err)
{
    struct trial *t = trial;
    struct control_trial *outcome = t->outcome;
    struct trial_variant *with_errors = &t->variant[0], *without = &t->variant[1];
    const double budget_ns = 1e9 * t->limits->seconds;
    (void)err;
    remove_global_errors(&without->job);
    if (!trial_plan(t, with_errors) || !trial_plan(t, without))
        return 0;
    const struct trial_timing local =
        trial_time_first(t, without, TARGET_SHARE * budget_ns, LOCAL_SHARE * budget_ns);
    const bool suits_statistics = without->job.has_statistical_control && local.is_finished &&
                                  find_finite_share(t) >= FINITE_SHARE;
    if (local.is_finished && have_all_failed(t)) /* a failure is quick, but no gain */
        return 0;
    const struct trial_timing global = trial_time(t, with_errors, 0.9 * budget_ns);
    const double least_ns = global.is_finished ? global.ns : fmin(global.ns, 0.9 * budget_ns);
    const bool gains_errors = suits_statistics && global.is_finished && find_finite_share(t) < 0.5;
    if (isfinite(local.ns) && isfinite(global.ns))
        *outcome = (struct control_trial){.point_ns = global.ns / (double)t->count,
                                          .factor = least_ns / local.ns,
                                          .is_lower_bound = !global.is_finished,
                                          .suits_statistics = suits_statistics,
                                          .gains_errors = gains_errors};
    return 0;
}

struct control_trial control_trial_run(const struct job *job, const struct trial_limits *limits)
{
    struct control_trial outcome = {0};
    if (control_trial_applies(job))
        trial_run(job, limits, compare_controls, &outcome);
    return outcome;
}

bool control_trial_advise(const struct job *job, const struct control_trial *trial,
                          char text[TRIAL_TEXT_MAX])
{
    if (1e-9 * trial->point_ns * (double)job_points(job) < CONTROL_TRIAL_LONG_S)
        return false;
    if (trial->factor < FACTOR_MIN) {
        snprintf(text, TRIAL_TEXT_MAX,
                 "most errors were infinite in a trial, as they are in chaos; \"error_control\": "
                 "\"statistical\" gave these time averages the error bar of their long-time limit");
        return trial->gains_errors;
    }
    snprintf(
        text, TRIAL_TEXT_MAX,
        "most of the run time goes into the error estimates: \"error_control\": \"%s\" "
        "was %s %.0f times faster in a trial; %s",
        trial->suits_statistics ? "statistical" : "local",
        trial->is_lower_bound ? "at least" : "about", floor(trial->factor),
        trial->suits_statistics
            ? "it integrates as \"local\" does, and gives time averages the error bar of their "
              "long-time limit"
            : "it limits only the error of each step, and stores no errors");
    return true;
}
