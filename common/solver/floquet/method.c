/* See method.h. Points that neither interpolation nor a propagator solves are integrated directly.
 */
#include "common/solver/floquet/method.h"

#include "common/solver/floquet/interpolator.h"
#include "common/solver/floquet/propagated_chart.h"
#include "common/solver/method/lockstep.h"
#include "common/solver/method/point_listener.h"
#include <math.h>
#include <string.h>

struct shared {
    struct model *system; /* the model without its auxiliary states, if it has any */
    struct linear_problem problem;
    struct fundamental fundamental;
    struct chart_plan chart;
    struct propagation propagation;
};

struct workspace {
    const struct shared *shared;
    struct fundamental_work fundamental;
    struct findings findings;
    struct interpolator *interpolator;   /* NULL if nothing is interpolated */
    struct propagated_chart *propagated; /* NULL without a propagator */
    size_t *index;                       /* [fundamental.capacity] the points of a direct batch */
};

static bool computes(const struct observable *o)
{
    return !observable_needs_trajectory(o);
}

/* ---- the problem ---- */

static void destroy(void *shared)
{
    struct shared *s = shared;
    if (s == NULL)
        return;
    propagation_fini(&s->propagation);
    chart_plan_fini(&s->chart);
    fundamental_fini(&s->fundamental);
    linear_problem_fini(&s->problem);
    model_destroy(s->system);
    mem_free(s);
}

/* Refuses a period that fails at the first, the middle and the last point of the grid. A grid of
 * one point may only stand in for scattered points, so it counts only if there are no parameters.
 */
static int try_period(const struct shared *s, struct err *err)
{
    const struct linear_problem *p = &s->problem;
    const size_t parameters = p->model->parameter_count;
    bool is_grid = parameters == 0;
    for (size_t j = 0; j < parameters; j++)
        is_grid = is_grid || p->source.axis[j].count > 1;
    if (!is_grid || !(p->terms.has_background || p->is_period_unverified))
        return 0;
    struct fundamental_work w;
    fundamental_work_init(&w, &s->fundamental, isa_default());
    for (size_t k = 0; k < 3 && (k == 0 || w.failure[0] != NULL); k++) {
        for (size_t j = 0; j < parameters; j++)
            w.point[j] = p->source.axis[j].value[(p->source.axis[j].count - 1) * k / 2];
        fundamental_find_periods(&w, 1, &(struct progress){0});
    }
    const char *failure = w.failure[0], *remedy = failure != NULL ? strchr(failure, ';') : NULL;
    fundamental_work_fini(&w);
    if (remedy == NULL)
        return 0;
    err_set(err, ERR_JOB_REFUSED, "%.*s", (int)(remedy - failure), failure);
    return err_hint(err, "%s", remedy + 2);
}

static int setup(const struct model_problem *problem, void **shared, struct err *err)
{
    struct shared *s = mem_alloc(1, sizeof *s);
    struct model_problem own = *problem;
    const struct model *m = problem->model;
    /* Auxiliary states are no part of the monodromy matrix. */
    if (m->state_count > 0 && m->state[m->state_count - 1].is_auxiliary) {
        own.model = s->system = model_copy(m);
        model_remove_auxiliaries(s->system);
    }
    if (linear_problem_init(&s->problem, &own, err) != 0 ||
        fundamental_init(&s->fundamental, &s->problem, err) != 0 || try_period(s, err) != 0) {
        destroy(s);
        return -1;
    }
    chart_plan_init(&s->chart, &s->fundamental, s->problem.model);
    *shared = s;
    return 0;
}

void floquet_borrow_propagator(void *shared, const struct transition_method *propagator)
{
    struct shared *s = shared;
    propagated_chart_plan(&s->propagation, propagator, &s->fundamental);
    if (s->propagation.shared != nullptr)
        chart_plan_compete(&s->chart, propagation_estimate_share(&s->propagation));
}

/* ---- a workspace ---- */

static void *workspace_create(const void *shared, enum isa isa)
{
    struct workspace *w = mem_alloc(1, sizeof *w);
    const struct shared *s = w->shared = shared;
    fundamental_work_init(&w->fundamental, &s->fundamental, isa);
    findings_init(&w->findings, &s->problem);
    if (s->chart.plane.plane_count > 0)
        w->interpolator = interpolator_create(&s->chart, &w->fundamental, &w->findings, isa);
    if (s->propagation.shared != nullptr)
        w->propagated =
            propagated_chart_create(&s->propagation, &w->fundamental, &w->findings, isa);
    w->index = mem_alloc(w->fundamental.capacity, sizeof *w->index);
    return w;
}

static void workspace_destroy(void *workspace)
{
    struct workspace *w = workspace;
    if (w == NULL)
        return;
    interpolator_destroy(w->interpolator);
    propagated_chart_destroy(w->propagated);
    findings_fini(&w->findings);
    fundamental_work_fini(&w->fundamental);
    mem_free(w->index);
    mem_free(w);
}

/* ---- solving ---- */

/* Solves the points w->index[count] of the table. */
static int solve_directly(struct workspace *w, struct point_table *t, size_t count,
                          struct progress *progress)
{
    struct fundamental_work *f = &w->fundamental;
    const size_t parameters = t->model->parameter_count, length = w->shared->problem.record.length;
    for (size_t i = 0; i < count; i++)
        for (size_t j = 0; j < parameters; j++)
            f->point[i * parameters + j] = t->parameter[j][w->index[i]];
    if (fundamental_solve(f, count, progress) != 0 || fundamental_rescale(f, count, progress) != 0)
        return -1;
    for (size_t i = 0; i < count; i++) {
        w->findings.failure = f->failure[i];
        if (f->failure[i] == NULL)
            findings_derive(&w->findings, t, w->index[i], &f->value[i * length],
                            &f->error[i * length], f->log_scale[i]);
        findings_store(&w->findings, t, w->index[i]);
        point_listener_report(t, w->index[i]);
        progress->done++;
        if (progress->yield != NULL && progress->yield(progress->arg, progress->done) != 0)
            return -1;
    }
    return 0;
}

/* The few points that a fit has missed would not repay the setup of their slices. */
static int solve_on_grid(struct workspace *w, struct point_table *t, bool *is_solved,
                         struct progress *progress)
{
    const size_t end = progress->done + t->count;
    struct buf missed AUTO_FINI = {0};
    if (w->interpolator != NULL &&
        interpolator_solve(w->interpolator, t, is_solved, &missed, progress) != 0)
        return -1;
    const uint32_t *point = (const void *)missed.data;
    const size_t count = missed.len / sizeof *point;
    if (w->propagated == nullptr || progress->done + count == end)
        return 0;
    for (size_t k = 0; k < count; k++)
        is_solved[point[k]] = true;
    const int status = propagated_chart_solve(w->propagated, t, is_solved, progress);
    for (size_t k = 0; k < count; k++)
        is_solved[point[k]] = false;
    return status;
}

static int solve(void *workspace, struct point_table *points, const struct progress *from)
{
    struct workspace *w = workspace;
    struct progress progress = *from;
    bool *is_solved AUTO_FREE = mem_alloc(points->count + 1, sizeof *is_solved);
    int status = 0;
    lockstep_note_separate_work(); /* a point has a solution for each state */
    if (points->is_on_grid)
        status = solve_on_grid(w, points, is_solved, &progress);
    for (size_t i = 0; status == 0 && progress.done < from->done + points->count;) {
        size_t count = 0;
        for (; i < points->count && count < w->fundamental.capacity; i++)
            if (!is_solved[i])
                w->index[count++] = i;
        status = solve_directly(w, points, count, &progress);
    }
    return status;
}

/* Assumes that fits succeed with a typical number of nodes. */
static double point_cost_ns(const void *shared)
{
    const struct shared *s = shared;
    const struct fundamental *f = &s->fundamental;
    const double n = (double)s->problem.order;
    const double eigen_ns = s->problem.subsystem_count > 0 ? 300 + 35 * n * n * n : 10 * n * n;
    if (chart_plan_has_rival(&s->chart))
        return propagation_point_cost_ns(&s->propagation);
    double direct_ns = 50;
    if (f->column_count > 0)
        direct_ns += (double)f->column_count *
                     s->problem.source.integrator->point_cost_ns(f->columns.shared);
    if (s->chart.plane.plane_count == 0)
        return direct_ns + eigen_ns;
    double share = 1;
    for (int d = OUTER; d <= INNER; d++)
        share *= fmin(1, 24 / fmin((double)s->chart.plane.count[d], 512));
    return share * direct_ns + (s->chart.reduction == REDUCE_NOTHING    ? eigen_ns
                                : s->chart.reduction == REDUCE_TO_ROOTS ? 50 + 10 * n * n
                                                                        : 50);
}

const struct method floquet_method = {
    .name = "floquet",
    .computes = computes,
    .setup = setup,
    .destroy = destroy,
    .point_cost_ns = point_cost_ns,
    .workspace_create = workspace_create,
    .workspace_destroy = workspace_destroy,
    .solve = solve,
};
