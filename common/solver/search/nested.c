/* See nested.h. The points pass through all levels in groups.
 *
 * Each level of nesting needs one more integration of a point, however many outputs or elements it
 * has. A value at the initial time, such as E(0), needs none. If an inner result moves a jump or a
 * kink, as in `duration` or in a condition with `and`, the errors need repetitions of that
 * integration (the trials of nested_level.h): two for one inner result, and at most 16 for several.
 * A reduction with more than four inner results always needs 16. */
#include "common/solver/search/nested.h"

#include "common/model/nesting.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/search/nested_values.h"
#include <math.h>

enum { LEVELS = NESTING_LEVEL_MAX + 1, GROUP_POINTS = 512 };

struct planned_level {
    struct nested_level level;
    double *typical; /* [parameter_count] values for the estimates of the other methods */
    void *plan;
};

struct shared {
    const struct model_problem *problem;
    struct planned_level of[LEVELS];
    size_t level_count;
};

struct workspace {
    const struct shared *shared;
    struct stage *stage[LEVELS];
    struct stage_progress progress;
    size_t place[GROUP_POINTS]; /* of the group's points in their table */
};

static bool computes(const struct observable *o)
{
    (void)o;
    return true;
}

/* ---- the plan ---- */

/* Returns the owned axes of a stage, which borrow l->typical. */
static struct model_axis *create_axes(const struct model_problem *problem, struct planned_level *l)
{
    const struct model *owner = problem->model;
    const size_t count = l->level.model->parameter_count;
    struct model_axis *axis = mem_alloc(count + 1, sizeof *axis);
    l->typical = mem_alloc(count + 1, sizeof *l->typical);
    for (size_t j = 0; j < count; j++) {
        const bool is_hidden = j >= owner->parameter_count;
        axis[j] = is_hidden ? (struct model_axis){&l->typical[j], 1} : problem->axis[j];
        l->typical[j] = is_hidden ? 0 : axis[j].value[axis[j].count / 2];
    }
    const double initial = node_evaluate(&owner->graph, owner->times.from, l->typical).value;
    const double final = node_evaluate(&owner->graph, owner->times.to, l->typical).value;
    for (size_t k = 0; k < l->level.observable_count; k++) {
        const struct nested_observable *o = &l->level.observable[k];
        for (size_t j = 0; j < o->input_count; j++)
            for (size_t place = 0; place < l->level.place_count; place++)
                l->typical[o->input[j].parameter + place] =
                    nested_values_choose_substitute(o->input[j].role, initial, final);
    }
    return axis;
}

static int check_parameters(const struct model *stage, struct err *err)
{
    for (size_t i = 0; i < stage->observable_count; i++)
        if (!observable_needs_trajectory(&stage->observable[i]) &&
            stage->parameter_count > MODEL_PARAMETERS_MAX) {
            err_set(err, ERR_JOB_REFUSED,
                    "the job has too many nested results for a periodic start, or for a period "
                    "that is found numerically");
            return err_hint(err, "split the outputs among several jobs");
        }
    return 0;
}

static int plan_level(const struct model_problem *problem, struct planned_level *l, struct err *err)
{
    struct model_axis *axis AUTO_FREE = create_axes(problem, l);
    struct model_problem stage = *problem;
    stage.model = l->level.model;
    stage.axis = axis;
    stage.is_nested_stage = true;
    return problem->planner->setup(&stage, &l->plan, err);
}

static void destroy(void *shared)
{
    struct shared *s = shared;
    for (struct planned_level *l = s->of; l < s->of + s->level_count; l++) {
        s->problem->planner->destroy(l->plan);
        nested_level_fini(&l->level);
        mem_free(l->typical);
    }
    mem_free(s);
}

static int set_up(const struct model_problem *problem, void **shared, struct err *err)
{
    struct shared *s = mem_alloc(1, sizeof *s);
    unsigned *level_of AUTO_FREE = nesting_find_levels(problem->model);
    const unsigned depth = nesting_find_depth(problem->model);
    bool has_failed = false;
    s->problem = problem;
    for (unsigned k = 0; !has_failed && k <= depth; k++) {
        struct planned_level *l = &s->of[s->level_count++];
        nested_level_init(&l->level, problem->model, level_of, k);
        has_failed =
            (k > 0 && check_parameters(l->level.model, err)) || plan_level(problem, l, err);
    }
    *shared = has_failed ? NULL : s;
    if (has_failed)
        destroy(s);
    return has_failed ? -1 : 0;
}

/* Trial points lack the inner results, and may stop at once. So no level counts as cheaper than the
 * one before. */
static double predict_cost_ns(const void *shared)
{
    const struct shared *s = shared;
    double sum = 0, ns = 0;
    for (size_t k = 0; k < s->level_count; k++) {
        ns = fmax(ns, s->problem->planner->point_cost_ns(s->of[k].plan));
        sum += ns * (double)s->of[k].level.trial_count;
    }
    return sum;
}

/* ---- a workspace ---- */

static void *create_workspace(const void *shared, enum isa isa)
{
    struct workspace *w = mem_alloc(1, sizeof *w);
    const struct shared *s = w->shared = shared;
    for (size_t k = 0; k < s->level_count; k++)
        w->stage[k] = stage_create(s->of[k].level.model, s->problem->planner, s->of[k].plan, isa,
                                   &w->progress, 1);
    return w;
}

static void destroy_workspace(void *workspace)
{
    struct workspace *w = workspace;
    for (size_t k = 0; k < LEVELS; k++)
        stage_destroy(w->stage[k]);
    mem_free(w);
}

/* ---- solving ---- */

/* The argument of both callbacks. */
struct group {
    struct nested_point first;
    struct stage *stage;
    bool is_innermost; /* this level has the final states, if they are carried */
};

static struct nested_point find_point(const struct group *group, size_t trial)
{
    struct nested_point p = group->first;
    p.column = trial / p.level->trial_count;
    p.trial = trial % p.level->trial_count;
    p.index += p.column;
    return p;
}

/* A point that has failed is integrated again too, for the results that precede its failure. */
static bool load_trial(void *arg, size_t trial, struct ball *parameter)
{
    const struct group *group = arg;
    const struct nested_point p = find_point(group, trial);
    const struct point_underflow *underflow = &p.table->underflow[p.index];
    if (group->is_innermost)
        stage_carry_underflow(group->stage, underflow->inherited, underflow->final);
    nested_values_load(&p, parameter);
    return true;
}

static void store_trial(void *group, size_t trial, const struct trial_result *result)
{
    const struct nested_point p = find_point(group, trial);
    nested_values_store(&p, result);
    if (p.trial > 0)
        return;
    p.table->is_limited[p.index] |= result->is_limited;
    if (result->failure != NULL)
        point_table_fail(p.table, p.index, "%s", result->failure);
}

static void solve_level(struct workspace *w, size_t k, struct point_table *points, size_t first,
                        size_t count)
{
    const struct nested_level *l = &w->shared->of[k].level;
    double *numbers AUTO_FREE = mem_alloc(2 * l->row_count * count, sizeof *numbers);
    double **row AUTO_FREE = mem_alloc(2 * l->row_count, sizeof *row);
    for (size_t j = 0; j < 2 * l->row_count; j++)
        row[j] = numbers + j * count;
    struct nested_point p = {
        .level = l, .table = points, .index = first, .value = row, .error = row + l->row_count};
    point_table_evaluate(points, l->evaluator, first, count, p.value, p.error);
    stage_serve_table(w->stage[k], points);
    stage_solve(w->stage[k], count * l->trial_count, load_trial, store_trial,
                &(struct group){p, w->stage[k], k == 0});
}

static int solve(void *workspace, struct point_table *points, const struct progress *progress)
{
    struct workspace *w = workspace;
    const size_t levels = w->shared->level_count;
    size_t trials = 0;
    for (size_t k = 0; k < levels; k++)
        trials += w->shared->of[k].level.trial_count;
    for (size_t first = 0; first < points->count; first += GROUP_POINTS) {
        const size_t left = points->count - first,
                     count = left < GROUP_POINTS ? left : GROUP_POINTS;
        for (size_t i = 0; i < count; i++)
            w->place[i] = first + i;
        w->progress = (struct stage_progress){.progress = *progress,
                                              .points = (double)count,
                                              .expected_work = (double)(count * trials),
                                              .table = points,
                                              .place = w->place};
        w->progress.progress.done += first;
        for (size_t k = 0; k < levels; k++) {
            solve_level(w, k, points, first, count);
            if (w->progress.is_stopped)
                return -1;
        }
        for (size_t i = first; i < first + count; i++)
            point_listener_report(points, i);
    }
    return 0;
}

const struct method nested_method = {
    .name = "repeated integration",
    .computes = computes,
    .setup = set_up,
    .destroy = destroy,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .solve = solve,
};
