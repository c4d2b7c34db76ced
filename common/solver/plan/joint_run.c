/* See joint_run.h. The methods get a *view* of the caller's table, which shares its columns and has
 * further ones. */
#include "common/solver/plan/joint_run.h"

#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"
#include <math.h>
#include <string.h>

struct joint_run {
    const struct method *planner;
    struct model *model;
    void *shared, *workspace; /* nullptr if the methods refuse that model */
};

/* One call of joint_run_solve. */
struct call {
    struct joint_run *run;
    struct joint_judge judge;
    enum joint_state *state;   /* of the caller's points */
    const size_t *place;       /* of each selected point among those */
    struct point_table *table; /* of the selected points */
    struct point_table view;
};

static bool needs_whole_span(const struct model *m, const struct observable *o)
{
    if (o->kind == OBSERVE_VALUE)
        return o->time == m->times.to;
    return o->kind != OBSERVE_FIRST && o->kind != OBSERVE_VALUE_AT &&
           (o->to == NODE_NONE || o->to == m->times.to);
}

bool joint_run_suits(const struct model *m)
{
    bool needs_span = false;
    for (const struct observable *o = m->observable; o < m->observable + m->observable_count; o++) {
        if (o->kind > OBSERVE_VALUE_AT || o->kind == OBSERVE_LNABS)
            return false;
        needs_span |= needs_whole_span(m, o);
    }
    return needs_span && m->noise == nullptr && m->search == nullptr &&
           m->first_integrator == FIRST_AUTO && !m->has_statistical_control;
}

struct joint_run *joint_run_create(const struct model_problem *problem, struct model *model,
                                   enum isa isa)
{
    struct joint_run j = {.planner = problem->planner, .model = model};
    struct model_problem joint = *problem;
    joint.model = model;
    for (size_t k = 0; k < model->event_count; k++)
        model->event[k].start.is_ambiguous = NODE_NONE;
    if (j.planner->setup(&joint, &j.shared, &(struct err){}) == 0)
        j.workspace = j.planner->workspace_create(j.shared, isa);
    return mem_copy(&j, 1, sizeof j);
}

void joint_run_destroy(struct joint_run *j)
{
    if (j == nullptr)
        return;
    if (j->workspace != nullptr) {
        j->planner->workspace_destroy(j->workspace);
        j->planner->destroy(j->shared);
    }
    model_destroy(j->model);
    mem_free(j);
}

/* ---- the view ---- */

static void init_view(struct point_table *view, const struct point_table *t, const struct model *m)
{
    *view = *t;
    view->model = m;
    view->is_on_grid = false;
    view->observed = mem_alloc(m->observable_count, sizeof *view->observed);
    view->causes = mem_alloc(t->capacity * m->observable_count, sizeof *view->causes);
    view->inputs = mem_alloc(m->parameter_count + m->observable_count, sizeof *view->inputs);
    memcpy(view->observed, t->observed, t->model->observable_count * sizeof *t->observed);
    for (size_t j = t->model->observable_count; j < m->observable_count; j++) {
        double *column = mem_alloc(2 * t->capacity, sizeof *column);
        for (size_t i = 0; i < 2 * t->capacity; i++)
            column[i] = NAN;
        view->observed[j] = (struct observed){column, column + t->capacity};
    }
}

static void fini_view(struct point_table *view, const struct point_table *t)
{
    for (size_t j = t->model->observable_count; j < view->model->observable_count; j++)
        mem_free(view->observed[j].value);
    mem_free(view->observed);
    mem_free(view->causes);
    mem_free(view->inputs);
}

/* Whether a point may be limited only because a further observable misses the tolerance. */
static bool may_be_limited_by_check(const struct call *c, size_t k)
{
    const struct point_table *view = &c->view;
    const struct model *m = view->model;
    bool may = false;
    if (!view->is_limited[k] || view->has_failed[k])
        return false;
    for (size_t j = 0; j < c->table->model->observable_count; j++)
        if (isinf(view->observed[j].error[((k + 1) * m->observable[j].length) - 1]))
            return false;
    for (size_t j = c->table->model->observable_count; j < m->observable_count; j++)
        may |= view->observed[j].error[k] > m->tolerance * fabs(view->observed[j].value[k]);
    return may;
}

static void withdraw_point(const struct call *c, size_t k)
{
    c->state[c->place[k]] = JOINT_UNSOLVED;
    c->table->is_limited[k] = false;
    c->table->atol[k] = (struct atol_record){};
    c->table->deferral[k] = (struct deferral_record){};
}

/* Copies what the two tables do not share, and judges the point. */
static void finish_point(void *arg, size_t k)
{
    const struct call *c = arg;
    const struct point_table *view = &c->view;
    enum joint_state *state = &c->state[c->place[k]];
    if (*state != JOINT_SELECTED || may_be_limited_by_check(c, k))
        return;
    memcpy(point_table_causes(c->table, k), point_table_causes(view, k),
           c->table->model->observable_count * sizeof(cause_set));
    if (view->reason[0] != '\0' && view->first_failure == k)
        point_table_fail(c->table, k, "%s", view->reason);
    *state = c->judge.clears(c->judge.arg, view, k, c->place[k]) ? JOINT_CLEARED : JOINT_SOLVED;
    if (*state == JOINT_CLEARED)
        point_listener_report(c->table, k);
}

static void note_running(void *arg, const struct running_points *running)
{
    point_listener_note_running(((const struct call *)arg)->table, running);
}

static int solve_view(void *arg, struct point_table *t, const struct progress *progress)
{
    struct call *c = arg;
    struct point_listener listener = {.finish = finish_point, .run = note_running, .arg = c};
    c->table = t;
    init_view(&c->view, t, c->run->model);
    c->view.listener = t->listener != nullptr ? &listener : nullptr;
    const int status = c->run->planner->solve(c->run->workspace, &c->view, progress);
    for (size_t k = 0; status == 0 && k < t->count; k++) {
        finish_point(c, k);
        if (c->state[c->place[k]] == JOINT_SELECTED)
            withdraw_point(c, k);
    }
    fini_view(&c->view, t);
    c->view = (struct point_table){}; /* it has pointed to the listener */
    return status;
}

/* ---- the interface ---- */

int joint_run_solve(struct joint_run *j, struct joint_judge judge, struct point_table *points,
                    enum joint_state *state, const struct progress *progress)
{
    bool *is_selected AUTO_FREE = mem_alloc(points->count + 1, sizeof *is_selected);
    size_t *place AUTO_FREE = mem_alloc(points->count + 1, sizeof *place), count = 0;
    for (size_t i = 0; i < points->count; i++) {
        if (j->workspace == nullptr || points->series != nullptr)
            state[i] = JOINT_UNSOLVED;
        is_selected[i] = state[i] == JOINT_SELECTED;
        place[count] = i;
        count += is_selected[i];
    }
    struct call c = {.run = j, .judge = judge, .state = state, .place = place};
    return point_subset_solve((struct point_solver){solve_view, &c}, points, is_selected, progress);
}

struct progress joint_run_advance(const struct progress *progress, const enum joint_state *state,
                                  size_t count)
{
    struct progress later = *progress;
    for (size_t i = 0; i < count; i++)
        later.done += state[i] != JOINT_UNSOLVED;
    return later;
}

int joint_run_conclude(struct point_solver next, struct point_table *points,
                       const enum joint_state *state, const char *const *reason,
                       const struct progress *progress)
{
    bool *remains AUTO_FREE = mem_alloc(points->count + 1, sizeof *remains);
    for (size_t i = 0; i < points->count; i++) {
        if (reason[i] != nullptr) {
            points->is_limited[i] = false;
            point_table_reject(points, i, reason[i]);
        }
        if (reason[i] != nullptr || state[i] == JOINT_SOLVED)
            point_listener_report(points, i);
        remains[i] = reason[i] == nullptr && state[i] == JOINT_UNSOLVED;
    }
    return point_subset_solve(next, points, remains, progress);
}
