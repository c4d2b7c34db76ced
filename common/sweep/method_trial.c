/* See method_trial.h. */
#include "common/sweep/method_trial.h"

#include "common/job/noise_key.h"
#include "common/job/solver_key.h"
#include "common/sweep/trial.h"
#include <math.h>

#define FACTOR_MIN 2

/* The shares of the time that the job's own method may take, and should take. */
#define LIMIT_SHARE  0.4
#define TARGET_SHARE 0.1

static const enum job_method candidates[] = {JOB_TAYLOR, JOB_RUNGE_KUTTA, JOB_ROSENBROCK};

enum { CANDIDATES = sizeof candidates / sizeof *candidates };
_Static_assert(1 + CANDIDATES <= TRIAL_VARIANTS_MAX, "each candidate needs a variant");

static bool has_values(uint8_t status)
{
    return status == POINT_DONE || status == POINT_LIMITED;
}

/* Compares t->results with those of the job's own method. If that has not finished, `own` is NULL,
 * and every missing point or infinite error counts as a loss. */
static bool has_losses(const struct trial *t, const struct arrays *own)
{
    const struct arrays *other = &t->results;
    bool loses = false;
    for (size_t i = 0; i < t->count; i++)
        loses |= !has_values(other->status[i]) && (own == NULL || has_values(own->status[i]));
    for (size_t k = 0; t->job->errors && k < t->job->output_count; k++)
        for (size_t i = 0; i < t->count * job_output_values(t->job, k); i++)
            loses |= isinf(other->error[k][i]) && (own == NULL || isfinite(own->error[k][i]));
    return loses;
}

static int compare_methods(void *trial, struct err *err)
{
    struct trial *t = trial;
    struct method_trial *best = t->outcome;
    const double budget_ns = 1e9 * t->limits->seconds;
    struct arrays own_results;
    (void)err;
    if (!trial_plan(t, &t->variant[0]))
        return 0;
    const struct trial_timing own =
        trial_time_first(t, &t->variant[0], TARGET_SHARE * budget_ns, LIMIT_SHARE * budget_ns);
    arrays_init(&own_results, t->job, t->count, true);
    arrays_copy(t->job, &t->results, 0, t->count, &own_results, 0);
    for (size_t i = 0; i < CANDIDATES && isfinite(own.ns); i++) {
        struct trial_variant *v = &t->variant[1 + i];
        v->job.solver = candidates[i];
        if (candidates[i] == t->job->solver || !trial_plan(t, v))
            continue;
        const double limit_ns = own.ns / fmax(FACTOR_MIN, best->factor);
        const struct trial_timing other = trial_time(t, v, fmin(limit_ns, LIMIT_SHARE * budget_ns));
        if (other.is_finished && other.ns <= limit_ns &&
            !has_losses(t, own.is_finished ? &own_results : NULL))
            *best = (struct method_trial){solver_key_get_name(candidates[i]), own.ns / other.ns};
    }
    return 0;
}

struct method_trial method_trial_run(const struct job *job, const struct trial_limits *limits)
{
    struct method_trial best = {0};
    if (!job_has_noise(job) && job->solver != JOB_GSL)
        trial_run(job, limits, compare_methods, &best);
    return best;
}
