/* See integrator.h. A point alternates between instants and steps until it is complete. */
#include "common/solver/reference/integrator.h"

#include "common/base/arena.h"
#include "common/solver/reference/model/advance.h"
#include "common/solver/reference/model/recorder.h"
#include "common/solver/method/point_times.h"
#include <gsl/gsl_errno.h>
#include <pthread.h>

#define LOCAL_FRACTION      0.01 /* of the job's tolerance: the local tolerance */
#define LOCAL_TOLERANCE_MIN 1e-14
#define POINT_NS            1e6 /* a rough figure; `check` measures the cost */

struct integration {
    struct flow flow;
    struct advance advance;
    struct events events;
    struct recorder *recorder;
    size_t recorder_count;
    struct point_times *times;
};

/* ---- a point ---- */

static void call_recorders(struct integration *w, void (*function)(struct recorder *))
{
    for (size_t j = 0; j < w->recorder_count; j++)
        function(&w->recorder[j]);
}

/* Returns infinity if all observables are complete. */
static double find_next_time(const struct integration *w)
{
    double next = INFINITY;
    for (size_t j = 0; j < w->recorder_count; j++)
        next = fmin(next, recorder_next_time(&w->recorder[j]));
    return next;
}

/* Samples are read and windows close; then events fire; then windows open. Returns NULL, or why the
 * integration cannot go on. */
static const char *pass_instant(struct integration *w)
{
    call_recorders(w, recorder_arrive);
    if (isinf(find_next_time(w)))
        return NULL;
    const char *failure = triggers_detect(&w->events);
    while (failure == NULL && triggers_select(&w->events)) {
        call_recorders(w, recorder_note_events);
        if (w->events.stops)
            return NULL;
        failure = triggers_fire(&w->events);
    }
    call_recorders(w, recorder_depart);
    return failure;
}

/* A model with a single time is integrated toward the first other time that is observed. */
static double find_direction(struct integration *w, const double *times)
{
    double toward = times[w->flow.hybrid->model->times.count - 1];
    for (struct recorder *r = w->recorder; r < w->recorder + w->recorder_count; r++)
        if (toward == times[0] && r->kind == &value_recorder)
            toward = recorder_evaluate_constant(r, r->time).value;
    return toward < times[0] ? -1 : 1;
}

static const char *start_point(struct integration *w)
{
    struct flow *f = &w->flow;
    const struct variable_values times = point_times_get(w->times, 0, f->points, f->point);
    f->direction = find_direction(w, times.value);
    f->start = f->direction * times.value[0];
    f->span = 0;
    for (struct recorder *r = w->recorder; r < w->recorder + w->recorder_count; r++) {
        recorder_start(r, times);
        if (r->now.phase != RECORDING_DONE)
            f->span = fmax(f->span, r->now.to.value - f->start);
    }
    flow_start(f);
    advance_start(&w->advance);
    return triggers_start(&w->events);
}

/* Returns -1 if the progress callback stopped it. */
static int solve_point(struct integration *w, bool has_memory, const struct progress *progress)
{
    const struct flow *f = &w->flow;
    const char *failure = start_point(w);
    if (!has_memory)
        failure = "GSL is out of memory";
    while (failure == NULL) {
        failure = pass_instant(w);
        const double next = find_next_time(w);
        if (isinf(next))
            return 0;
        if (failure == NULL)
            failure = advance_step(&w->advance, next);
        cancel_poll();
        if (progress->partial != NULL)
            *progress->partial = (f->now.t - f->start) / f->span;
        if (progress->yield != NULL &&
            progress->yield(progress->arg, progress->done + f->point) != 0)
            return -1;
    }
    point_table_fail(f->points, f->point, "the integration stopped at t = %.9g because %s",
                     f->direction * f->now.t, failure);
    call_recorders(w, recorder_abandon);
    return 0;
}

static void close_gsl(void *advance)
{
    advance_close(advance);
}

/* An arena cannot free GSL's objects, so they live for one call only. */
static int solve_points(void *workspace, struct point_table *points,
                        const struct progress *progress)
{
    struct integration *w = workspace;
    struct arena_cleanup cleanup;
    int status = 0;
    const bool has_memory = advance_open(&w->advance);
    arena_cleanup_push(&cleanup, close_gsl, &w->advance);
    w->flow.points = points;
    for (w->flow.point = 0; status == 0 && w->flow.point < points->count; w->flow.point++)
        status = solve_point(w, has_memory, progress);
    arena_cleanup_pop(&cleanup);
    advance_close(&w->advance);
    return status;
}

/* ---- the method ---- */

/* GSL's default error handler aborts the process. */
static void disable_error_handler(void)
{
    gsl_set_error_handler_off();
}

static int set_up(const struct model_problem *problem, void **shared, struct err *err)
{
    (void)err;
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, disable_error_handler);
    *shared = hybrid_create(problem->model);
    return 0;
}

static void destroy_shared(void *shared)
{
    hybrid_destroy(shared);
}

static double predict_cost_ns(const void *shared)
{
    (void)shared;
    return POINT_NS;
}

static void *create_workspace(const void *shared, enum isa isa)
{
    const struct hybrid *h = shared;
    const struct model *m = h->model;
    struct integration *w = mem_alloc(1, sizeof *w);
    (void)isa;
    flow_init(&w->flow, h);
    advance_init(&w->advance, &w->flow, fmax(LOCAL_FRACTION * m->tolerance, LOCAL_TOLERANCE_MIN));
    triggers_init(&w->events, &w->flow);
    w->times = point_times_create(m, 1);
    w->recorder = mem_alloc(m->observable_count + 1, sizeof *w->recorder);
    for (size_t j = 0; j < m->observable_count; j++)
        if (observable_needs_trajectory(&m->observable[j]))
            recorder_init(&w->recorder[w->recorder_count++], &w->events, j);
    return w;
}

static void destroy_workspace(void *workspace)
{
    struct integration *w = workspace;
    call_recorders(w, recorder_fini);
    mem_free(w->recorder);
    point_times_destroy(w->times);
    triggers_fini(&w->events);
    advance_fini(&w->advance);
    flow_fini(&w->flow);
    mem_free(w);
}

const struct method reference_integrator = {
    .name = "GSL",
    .computes = observable_needs_trajectory,
    .setup = set_up,
    .destroy = destroy_shared,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .solve = solve_points,
};
