/* See step_trial.h. The forecast is renewed whenever the slowest point has doubled its steps. It
 * counts only if it agrees with the previous one: it falls quickly during a stiff transient, and
 * grows as fast as the steps do in front of a singularity. */
#include "common/sweep/step_trial.h"

#include "common/job/noise_key.h"
#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/job/system_cost.h"
#include "common/model/step_limit.h"
#include "common/solver/method/work_tally.h"
#include "common/sweep/trial.h"
#include <math.h>
#include <stdio.h>

#define STATE_STEP_S 1e-8   /* no step takes less time for each state */
#define STEPS_MIN    128    /* of the first forecast */
#define STEPS_ENOUGH 131072 /* most transients have decayed by then */
#define SAFE_SHARE   0.01   /* of the limit; a smaller forecast ends the trial */

/* Bounds on the exponent p, where the forecast is proportional to (steps so far)^p. */
#define STEADY_EXPONENT  0.15
#define STALLED_EXPONENT 0.8

/* A large system gets the narrowest lanes, so that it takes enough steps in the trial's time. */
enum { SMALL_STATES_MAX = 8, POINTS_OF_SMALL = 32, POINTS_OF_LARGE = 4 };

struct forecast {
    const struct trial_limits *limits; /* the caller's */
    double limit;                      /* on steps */
    struct work_tally tally;
    struct work_position mark; /* at the last forecast */
    struct step_trial outcome;
};

static size_t count_states(const struct job *job)
{
    return parameter_table_base(job)->model->state_count;
}

static int find_limit(const struct job *job)
{
    return step_limit_find(parameter_table_base(job)->max_steps);
}

static void renew_forecast(struct forecast *f, struct work_position now)
{
    const double steps = now.steps / now.share, previous = f->mark.steps / f->mark.share;
    const double exponent = log(steps / previous) / log(now.steps / f->mark.steps);
    const bool is_reliable = exponent > -STEADY_EXPONENT && exponent < STALLED_EXPONENT;
    f->outcome = (struct step_trial){
        .is_conclusive = now.steps >= STEPS_ENOUGH || steps < SAFE_SHARE * f->limit,
        .steps = is_reliable && now.must_finish && steps > f->limit ? steps : 0,
        .is_growing = exponent > STEADY_EXPONENT,
    };
}

/* Returns whether the trial should stop. Fewer steps than at the mark belong to another attempt. */
static bool follow_steps(void *forecast)
{
    struct forecast *f = forecast;
    const struct work_position now = f->tally.slowest;
    f->tally.slowest = (struct work_position){0};
    if (now.steps >= STEPS_MIN && (now.steps >= 2 * f->mark.steps || now.steps < f->mark.steps)) {
        if (f->mark.steps > 0 && now.steps > f->mark.steps)
            renew_forecast(f, now);
        f->mark = now;
    }
    return f->outcome.is_conclusive ||
           (f->limits->must_stop != NULL && f->limits->must_stop(f->limits->arg));
}

/* The slowest point usually lies at an end of the grid, so both ends are included. */
static void choose_points(struct trial *t)
{
    const bool is_small = count_states(t->job) <= SMALL_STATES_MAX;
    trial_choose_points(t, is_small ? POINTS_OF_SMALL : POINTS_OF_LARGE);
    t->index[0] = 0;
    if (!job_has_carry(t->job))
        t->index[t->count - 1] = job_points(t->job) - 1;
}

static int integrate_points(void *trial, struct err *err)
{
    struct trial *t = trial;
    struct forecast *f = t->outcome;
    struct trial_variant *v = &t->variant[0];
    (void)err;
    if (v->job.solver == JOB_REFINE)
        v->job.solver = JOB_AUTO;
    if (!trial_plan(t, v)) {
        f->outcome.is_conclusive = true;
        return 0;
    }
    choose_points(t);
    work_tally_request(&f->tally);
    if (!trial_time(t, v, INFINITY).is_finished)
        return 0;
    f->outcome.is_conclusive = true;
    if (v->executor.reason[0] == '\0') /* no point has failed after all */
        f->outcome.steps = 0;
    return 0;
}

bool step_trial_applies(const struct job *job, double seconds)
{
    return !job_has_noise(job) && !job_has_unknowns(job) && job->solver != JOB_GSL &&
           !job_has_slow_steps(job) &&
           seconds > STATE_STEP_S * (double)count_states(job) * find_limit(job);
}

struct step_trial step_trial_run(const struct job *job, const struct trial_limits *limits)
{
    struct forecast f = {.limits = limits, .limit = find_limit(job)};
    const struct trial_limits own = {limits->seconds, limits->cpu_ns, follow_steps, &f};
    trial_run(job, &own, integrate_points, &f);
    return f.outcome;
}

bool step_trial_advise(const struct job *job, const struct step_trial *trial,
                       char text[TRIAL_TEXT_MAX])
{
    char remedy[100];
    if (trial->steps == 0)
        return false;
    if (trial->steps > STEP_LIMIT_MAX)
        snprintf(remedy, sizeof remedy, "\"max_steps\" allows at most %d, so", STEP_LIMIT_MAX);
    else
        snprintf(remedy, sizeof remedy, "set \"max_steps\": %d, or",
                 trial->is_growing ? STEP_LIMIT_MAX : step_limit_suggest(trial->steps));
    snprintf(text, TRIAL_TEXT_MAX,
             "points are expected to fail at the limit of %d steps: at its initial pace, a trial "
             "point needs %s %.2g steps; %s shorten the time span",
             find_limit(job), trial->is_growing ? "more than" : "about", trial->steps, remedy);
    return true;
}
