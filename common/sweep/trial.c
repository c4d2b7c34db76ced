/* See trial.h. */
#include "common/sweep/trial.h"

#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include "common/solver/method/work_tally.h"
#include "common/sweep/part.h"
#include <math.h>

enum {
    POINTS_MIN = 4, /* fill the narrowest lanes */
    RESULT_BYTES_MAX = 64 << 20,
    POLLS_PER_CLOCK = 64, /* reading the processor time is a system call */
};

static bool is_stopped(const struct trial *t, int64_t stop_ns)
{
    const struct trial_limits *limits = t->limits;
    return limits->cpu_ns() > stop_ns ||
           (limits->must_stop != NULL && limits->must_stop(limits->arg));
}

static bool is_cancelled(void *trial)
{
    struct trial *t = trial;
    return ++t->polls % POLLS_PER_CLOCK == 0 && is_stopped(t, t->end_ns);
}

/* A repetition sets a point back, so the greatest progress counts. */
static int note_progress(void *trial, size_t points_done)
{
    struct trial *t = trial;
    t->solved = fmax((double)points_done + t->partial, t->solved);
    t->partial = 0;
    return is_stopped(t, t->stop_ns);
}

/* Full lanes solve a point in less than half the time of the narrowest ones. */
static size_t count_affordable_points(const struct trial *t, double few_ns, double target_ns)
{
    const size_t room = RESULT_BYTES_MAX / job_point_bytes(t->job);
    size_t count = POINTS_MIN;
    while (4 * count <= TRIAL_POINTS_MAX && 4 * count <= room &&
           few_ns * (double)(4 * count) / (2 * POINTS_MIN) <= target_ns)
        count *= 4;
    return count;
}

void trial_run(const struct job *job, const struct trial_limits *limits, arena_work *compare,
               void *outcome)
{
    struct trial t = {.job = job, .limits = limits, .outcome = outcome};
    struct cancel_scope scope;
    struct arena arena = {0};
    struct err err;
    for (size_t i = 0; i < TRIAL_VARIANTS_MAX; i++)
        t.variant[i].job = *parameter_table_base(job);
    t.end_ns = limits->cpu_ns() + (int64_t)(1e9 * limits->seconds);
    cancel_begin(&scope, is_cancelled, &t);
    struct work_tally *outer = work_tally_request(NULL); /* a trial is not the caller's work */
    /* A trial that fails or runs out of time leaves its outcome as it is. */
    (void)arena_run(&arena, compare, &t, &err);
    work_tally_request(outer);
    cancel_end(&scope);
    for (struct trial_variant *v = t.variant; v < t.variant + TRIAL_VARIANTS_MAX; v++) {
        if (v->plan != NULL)
            executor_fini(&v->executor);
        plan_destroy(v->plan);
    }
    arena_fini(&arena);
}

bool trial_plan(const struct trial *t, struct trial_variant *v)
{
    if (plan_create(&v->job, NULL, &v->plan, NULL) != 0)
        return false;
    executor_init(&v->executor, v->plan);
    return part_may_interleave(t->job, v->plan) && part_is_pointwise(t->job, v->plan) &&
           (t->job->points != NULL || !plan_composes_maps(v->plan));
}

void trial_choose_points(struct trial *t, size_t count)
{
    const double golden_ratio = 1.618033988749895;
    const bool has_carry = job_has_carry(t->job);
    const uint64_t all = has_carry ? job_columns(t->job) : job_points(t->job);
    const size_t room = RESULT_BYTES_MAX / job_point_bytes(t->job);
    count = count <= room ? count : POINTS_MIN;
    t->count = count < all ? count : (size_t)all;
    for (size_t i = 0; i < t->count; i++) {
        const uint64_t first = all * i / t->count, length = all * (i + 1) / t->count - first;
        const double place = fmod(0.5 + (double)i * golden_ratio, 1);
        t->index[i] = has_carry ? i : first + (uint64_t)(place * (double)length);
    }
    arrays_fini(&t->results);
    arrays_init(&t->results, t->job, t->count, true);
}

/* The second timing also omits the setup. */
struct trial_timing trial_time_first(struct trial *t, struct trial_variant *v, double target_ns,
                                     double limit_ns)
{
    trial_choose_points(t, POINTS_MIN);
    const struct trial_timing few = trial_time(t, v, limit_ns);
    if (!few.is_finished || few.ns >= target_ns)
        return few;
    trial_choose_points(t, count_affordable_points(t, few.ns, target_ns));
    return trial_time(t, v, limit_ns);
}

struct trial_timing trial_time(struct trial *t, struct trial_variant *v, double limit_ns)
{
    const struct job_block block = {.job = t->job, .count = t->count, .index = t->index};
    struct progress progress = {.yield = note_progress, .arg = t, .partial = &t->partial};
    struct err err;
    const int64_t start_ns = t->limits->cpu_ns();
    t->stop_ns = start_ns + (int64_t)fmin(limit_ns, (double)(t->end_ns - start_ns));
    t->partial = t->solved = 0;
    const bool is_finished =
        part_solve_listed(&v->executor, block, &t->results, &progress, &err) == 0;
    const double ns = (double)(t->limits->cpu_ns() - start_ns);
    return (struct trial_timing){is_finished ? ns : ns * (double)t->count / t->solved, is_finished};
}
