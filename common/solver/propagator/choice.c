/* See choice.h. */
#include "common/solver/propagator/choice.h"

#include "common/solver/method/point_subset.h"
#include "common/solver/propagator/plan.h"

/* A smaller grid or a faster sweep does not repay the analysis. */
constexpr double POINTS_MIN = 256;
constexpr double SWEEP_NS_MIN = 5e6;
/* An outer axis with fewer values has no more of them than it would have nodes. */
constexpr size_t OUTER_SIDE_MIN = 8;
/* If the planes of two axes cost more, each axis is also tried alone. */
constexpr double GOOD_SHARE = 0.08;
constexpr size_t TRIAL_POINTS = 4;
constexpr size_t AXES_TRIED = 4;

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

/* Takes the system, and makes it the best choice if it is cheaper. */
static int try_system(const struct map_request *r, struct linear_system *system,
                      struct map_choice *best, const struct progress *progress)
{
    struct map_choice own = {1, {system->axis[OUTER], system->axis[INNER]}, best->integration};
    struct map_plan *plan = map_plan_create(r->problem, system, nullptr, r->isa);
    if (plan == nullptr)
        return 0;
    plan->integration = own.integration;
    const int status = map_plan_forecast(plan, &own.share, progress);
    map_plan_destroy(plan);
    if (own.share < fmin(best->share, r->share_max))
        *best = own;
    return status;
}

static bool may_improve(const struct map_request *r, const struct linear_system *system,
                        const struct map_choice *best)
{
    return system != nullptr && best->share > GOOD_SHARE &&
           may_gain(r->problem, best->integration) &&
           map_plan_bound_share(r->problem, system, best->integration) <
               fmin(best->share, r->share_max);
}

bool map_choice_is_possible(const struct model_problem *problem)
{
    struct linear_system *system[3] = {};
    const bool is_possible = is_chart(problem) && find_systems(problem, system);
    for (size_t k = 0; k < 3; k++)
        linear_system_destroy(system[k]);
    return is_possible;
}

int map_choice_make(const struct map_request *r, struct map_choice *out,
                    const struct progress *progress)
{
    struct linear_system *system[3] = {};
    *out = (struct map_choice){.share = 1};
    if (r->share_max == 0 || !is_chart(r->problem) || !find_systems(r->problem, system))
        return 0;
    out->integration = r->integration;
    int status = r->integration.ns > 0
                     ? 0
                     : measure_effort(r->problem, r->integrator, &out->integration, progress);
    for (size_t k = 0; k < 3; k++)
        if (status == 0 && may_improve(r, system[k], out))
            status = try_system(r, system[k], out, progress);
        else
            linear_system_destroy(system[k]);
    return status;
}
