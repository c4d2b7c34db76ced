/* See propagator.h. */
#include "common/solver/propagator/propagator.h"

#include "common/base/extremes.h"
#include "common/solver/method/point_listener.h"
#include "common/solver/method/point_subset.h"
#include "common/solver/method/work_tally.h"
#include "common/solver/propagator/composition.h"
#include "common/solver/propagator/plan.h"
#include <string.h>

/* A smaller grid or a faster sweep does not repay the analysis. */
constexpr double POINTS_MIN = 256;
constexpr double SWEEP_NS_MIN = 5e6;
/* An outer axis with fewer values has no more of them than it would have nodes. */
constexpr size_t OUTER_SIDE_MIN = 8;
/* If the planes of two axes cost more, each axis is also tried alone. */
constexpr double GOOD_SHARE = 0.08;
constexpr size_t TRIAL_POINTS = 4;
constexpr size_t AXES_TRIED = 4;

struct propagator {
    struct map_plan *plan;
    double share;
    struct composition *composition;
};

/* ---- the choice of the axes ---- */

static bool is_chart(const struct model_problem *problem)
{
    const struct model *m = problem->model;
    double points = 1;
    for (size_t j = 0; j < m->parameter_count; j++)
        points *= (double)problem->axis[j].count;
    return points >= POINTS_MIN && problem->reference == nullptr && !m->has_local_control &&
           !m->has_statistical_control && m->first_integrator == FIRST_AUTO &&
           m->parameter_count <= MODEL_PARAMETERS_MAX;
}

/* Writes the longest axes that are worth trying, in descending order, and returns their number. */
static size_t list_axes(const struct model_problem *problem, size_t axis[AXES_TRIED])
{
    size_t count = 0;
    for (uint64_t listed = 0; count < AXES_TRIED; listed |= (uint64_t)1 << axis[count++]) {
        size_t length = OUTER_SIDE_MIN - 1;
        for (size_t j = problem->model->parameter_count; j-- > 0;)
            if ((listed >> j & 1) == 0 && problem->axis[j].count > length)
                axis[count] = j, length = problem->axis[j].count;
        if (length < OUTER_SIDE_MIN)
            break;
    }
    return count;
}

/* The lanes lie along the later axis, unless that is too short to fill them. Both may be the same.
 */
static struct linear_system *join_axes(const struct model_problem *problem, size_t longer,
                                       size_t shorter)
{
    const bool is_inner = shorter > longer && problem->axis[shorter].count >= PLANE_SIDE_MIN;
    const size_t axis[] = {is_inner ? longer : shorter, is_inner ? shorter : longer};
    return problem->axis[longer].count >= PLANE_SIDE_MIN
               ? linear_system_create(problem->model, axis)
               : nullptr;
}

/* Writes the owned systems of the longest pair of axes that has one, and of two single axes. Each
 * may be NULL. Returns whether there is any. */
static bool find_systems(const struct model_problem *problem, struct linear_system *system[3])
{
    size_t axis[AXES_TRIED], singles = 0;
    const size_t count = list_axes(problem, axis);
    for (size_t j = 0; j < count; j++) {
        for (size_t i = 0; i < j && system[0] == nullptr; i++)
            system[0] = join_axes(problem, axis[i], axis[j]);
        if (singles < 2) {
            system[1 + singles] = join_axes(problem, axis[j], axis[j]);
            singles += system[1 + singles] != nullptr;
        }
    }
    return system[0] != nullptr || singles > 0;
}

/* Only the Taylor method counts its steps. The points of any other method get no maps, and
 * neither do those that exceed the limit. */
static int measure_effort(const struct model_problem *problem, struct point_solver integrator,
                          struct point_effort *effort, const struct progress *progress)
{
    const struct model *m = problem->model;
    struct point_table t;
    int steps[TRIAL_POINTS] = {}, steps_max[TRIAL_POINTS];
    for (size_t k = 0; k < TRIAL_POINTS; k++)
        steps_max[k] = (int)course_limit_steps(m);
    const size_t values = point_subset_init_trial(&t, m, problem->axis, TRIAL_POINTS);
    t.steps = steps, t.steps_max = steps_max;
    const int status = point_solver_run(integrator, &t, progress);
    *effort = (struct point_effort){};
    for (size_t k = 0; k < t.count; k++)
        effort->steps += steps[k] / (double)t.count;
    point_table_fini(&t);
    bool *is_used AUTO_FREE = model_find_used(m, MODEL_RATES | MODEL_SIGNALS, (struct buf){});
    double step_ns = 40 + 40 * (double)m->state_count;
    for (size_t k = 0; k < m->graph.count; k++)
        step_ns += is_used[k] && node_varies(&m->graph, (node_id)k) ? 10 : 0;
    for (size_t j = 0; j < m->observable_count; j++)
        step_ns +=
            m->observable[j].kind == OBSERVE_MAX || m->observable[j].kind == OBSERVE_MIN ? 150 : 0;
    effort->ns = effort->steps > 0 ? 60 + 15 * (double)values + step_ns * effort->steps : 0;
    return status;
}

static bool may_gain(const struct model_problem *problem, struct point_effort effort)
{
    double ns = effort.ns;
    for (size_t j = 0; j < problem->model->parameter_count; j++)
        ns *= (double)problem->axis[j].count;
    return ns >= SWEEP_NS_MIN;
}

/* Takes the plan, which may be NULL, and keeps it if it is the cheapest so far. */
static int try_plan(struct propagator *p, struct map_plan *plan, struct point_effort effort,
                    const struct progress *progress)
{
    double share = 1;
    if (plan == nullptr)
        return 0;
    plan->integration = effort;
    const int status = map_plan_forecast(plan, &share, progress);
    const bool is_better = status == 0 && share < p->share;
    map_plan_destroy(is_better ? p->plan : plan);
    if (is_better)
        p->plan = plan, p->share = share;
    return status;
}

int propagator_create(const struct propagator_request *r, struct propagator **out,
                      const struct progress *progress)
{
    const struct model_problem *problem = r->problem;
    struct linear_system *system[3] = {};
    struct propagator best = {.share = r->share_max};
    struct point_effort effort = {};
    const bool is_linear = r->share_max > 0 && is_chart(problem) && find_systems(problem, system);
    int status = is_linear ? measure_effort(problem, r->integrator, &effort, progress) : 0;
    for (size_t k = 0; k < 3; k++)
        if (system[k] != nullptr && status == 0 && may_gain(problem, effort) &&
            (best.plan == nullptr || best.share > GOOD_SHARE))
            status = try_plan(&best, map_plan_create(problem, system[k], r->store, r->isa), effort,
                              progress);
        else
            linear_system_destroy(system[k]);
    *out = nullptr;
    if (status == 0 && best.plan != nullptr)
        *out = mem_copy(&best, 1, sizeof best);
    else
        map_plan_destroy(best.plan);
    return status;
}

void propagator_destroy(struct propagator *p)
{
    if (p == nullptr)
        return;
    composition_destroy(p->composition);
    map_plan_destroy(p->plan);
    mem_free(p);
}

double propagator_get_share(const struct propagator *p)
{
    return p->share;
}

/* ---- solving ---- */

/* Clears misses[point] for the points that it finishes. */
static int solve_run(struct propagator *p, const struct run *run, struct point_table *t,
                     bool *misses, struct progress *progress)
{
    const struct progress waiting = progress_waiting(progress);
    struct plane_place place = run->place;
    struct work_counts work = {};
    for (size_t first = 0, end; first < run->length; first = end) {
        place.index[INNER] = run->place.index[INNER] + first;
        const struct cell *c = cell_tree_find(&p->plan->tree, &place, &waiting);
        if (c == nullptr)
            return -1;
        end = find_min(c->first[INNER] + c->count[INNER] - run->place.index[INNER], run->length);
        uint32_t lanes = 0;
        for (size_t k = first; c->kind == CELL_FITTED && k < end; k++)
            lanes |= (uint32_t)(run->point[k] != NO_POINT && !t->has_failed[run->point[k]]) << k;
        if (lanes == 0)
            continue;
        const uint32_t accurate = composition_run(p->composition, c->fit, run, lanes);
        FOR_EACH_LANE(lane, accurate)
        {
            misses[run->point[lane]] = false;
            point_listener_report(t, run->point[lane]);
        }
        const uint64_t tried = (uint64_t)__builtin_popcount(lanes);
        work.finished += (uint64_t)__builtin_popcount(accurate), work.attempts += tried;
        work.steps += tried * (((const struct cell_maps *)c->fit)->map_count + 1);
    }
    if (work.attempts > 0)
        work_tally_add(PROPAGATOR_NAME, work);
    progress->done += work.finished;
    return progress_repeat(progress, 0) ? -1 : 0;
}

int propagator_solve(struct propagator *p, struct point_solver next, struct point_table *points,
                     const struct progress *progress)
{
    if (points->count == 0 || points->series != nullptr || points->needs_small_values ||
        points->parameter_error != nullptr || points->underflow[0].is_probe)
        return point_solver_run(next, points, progress);
    bool *misses AUTO_FREE = memset(mem_alloc(points->count, 1), true, points->count);
    struct run *run AUTO_FREE = runs_find(&p->plan->plane, points);
    struct progress rest = *progress;
    if (p->composition == nullptr)
        p->composition = composition_create(p->plan->system, p->plan->plane.problem->model);
    composition_begin(p->composition, points);
    for (const struct run *r = run; r->length > 0; r++) {
        if (p->plan->tree.bytes > (size_t)2 * CELL_TREE_BYTES_MAX)
            cell_tree_clear(&p->plan->tree);
        if (solve_run(p, r, points, misses, &rest) != 0)
            return -1;
    }
    return point_subset_solve(next, points, misses, &rest);
}
