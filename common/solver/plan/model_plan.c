/* See model_plan.h. */
#include "common/solver/plan/model_plan.h"

#include "common/solver/floquet/method.h"
#include "common/solver/smoothing/method.h"
#include "common/solver/taylor/system/method.h"
#include <string.h>

/* In the order in which they run: a trajectory may start from the periodic state. */
static const struct model_method *const methods[] = {
    &floquet_method,
    &system_method,
};
enum { METHODS = sizeof methods / sizeof *methods };

struct model_plan {
    struct model_problem problem;
    struct model *system; /* the model without its auxiliary states, if it has any */
    struct model_problem floquet_problem;
    struct model_axis axis[MODEL_PARAMETERS_MAX];
    size_t count; /* of the methods that the model needs */
    const struct model_method *method[METHODS];
    void *shared[METHODS];
};

struct model_solver {
    const struct model_plan *plan;
    void *workspace[METHODS];
};

static bool is_needed(const struct model_method *method, const struct model *m)
{
    for (size_t i = 0; i < m->observable_count; i++)
        if (method->computes(&m->observable[i]))
            return true;
    return false;
}

static int check_observables(const struct model *m, struct err *err)
{
    for (size_t i = 0; i < m->observable_count; i++) {
        size_t k = 0;
        while (k < METHODS && !methods[k]->computes(&m->observable[i]))
            k++;
        if (k < METHODS)
            continue;
        err_set(err, ERR_JOB_REFUSED,
                "\"nu\" requires one real, linear second-order equation, and no output that only "
                "systems have");
        return err_hint(err, "use quasienergy[k], or ask for nu in a job of its own");
    }
    return 0;
}

/* Auxiliary states are no part of the monodromy matrix. */
static const struct model_problem *pose_floquet_problem(struct model_plan *plan)
{
    const struct model *m = plan->problem.model;
    if (m->state_count == 0 || !m->state[m->state_count - 1].is_auxiliary)
        return &plan->problem;
    plan->system = model_copy(m);
    model_remove_auxiliaries(plan->system);
    plan->floquet_problem =
        (struct model_problem){plan->system, plan->axis, plan->problem.integrator};
    return &plan->floquet_problem;
}

/* Trajectories are integrated with smoothed tables, if the model has any that gain by it. */
static int add_method(struct model_plan *plan, const struct model_method *method, struct err *err)
{
    const struct model_problem *problem =
        method == &floquet_method ? pose_floquet_problem(plan) : &plan->problem;
    void **shared = &plan->shared[plan->count];
    if (method == &system_method && smoothing_method.setup(problem, shared, err) != 0)
        return -1;
    if (*shared != NULL)
        method = &smoothing_method;
    else if (method->setup(problem, shared, err) != 0)
        return -1;
    plan->method[plan->count++] = method;
    return 0;
}

int model_plan_create(const struct model *m, const struct model_axis *axis, struct model_plan **out,
                      struct err *err)
{
    return model_plan_create_with(&(struct model_problem){m, axis, &system_method}, out, err);
}

int model_plan_create_with(const struct model_problem *problem, struct model_plan **out,
                           struct err *err)
{
    const struct model *m = problem->model;
    *out = NULL;
    if (check_observables(m, err) != 0)
        return -1;
    struct model_plan *plan = mem_alloc(1, sizeof *plan);
    memcpy(plan->axis, problem->axis, m->parameter_count * sizeof *plan->axis);
    plan->problem = (struct model_problem){m, plan->axis, problem->integrator};
    for (size_t k = 0; k < METHODS; k++) {
        const struct model_method *method =
            methods[k] == &system_method ? problem->integrator : methods[k];
        if (!is_needed(method, m))
            continue;
        if (add_method(plan, method, err) != 0) {
            model_plan_destroy(plan);
            return -1;
        }
    }
    *out = plan;
    return 0;
}

void model_plan_destroy(struct model_plan *plan)
{
    for (size_t k = 0; plan != NULL && k < plan->count; k++)
        plan->method[k]->destroy(plan->shared[k]);
    model_destroy(plan != NULL ? plan->system : NULL);
    mem_free(plan);
}

const struct model_problem *model_plan_problem(const struct model_plan *plan)
{
    return &plan->problem;
}

double model_plan_point_cost_ns(const struct model_plan *plan)
{
    double ns = 0;
    for (size_t k = 0; k < plan->count; k++)
        ns += plan->method[k]->point_cost_ns(plan->shared[k]);
    return ns;
}

struct plan_summary model_plan_summary(const struct model_plan *plan)
{
    struct plan_summary summary = {.method = plan->count > 0 ? plan->method[0]->name : "none"};
    if (plan->count > 1)
        summary.integrator = plan->method[1]->name;
    return summary;
}

struct model_solver *model_solver_create(const struct model_plan *plan, enum isa isa)
{
    struct model_solver *s = mem_alloc(1, sizeof *s);
    s->plan = plan;
    for (size_t k = 0; k < plan->count; k++)
        s->workspace[k] = plan->method[k]->workspace_create(plan->shared[k], isa);
    return s;
}

void model_solver_destroy(struct model_solver *s)
{
    for (size_t k = 0; s != NULL && k < s->plan->count; k++)
        s->plan->method[k]->workspace_destroy(s->workspace[k]);
    mem_free(s);
}

int model_solver_run(struct model_solver *s, struct point_table *points,
                     const struct progress *progress)
{
    const struct model_plan *plan = s->plan;
    const struct progress waiting = progress_waiting(progress); /* until the last method has run */
    for (size_t k = 0; k < plan->count; k++)
        if (plan->method[k]->solve(s->workspace[k], points,
                                   k + 1 < plan->count ? &waiting : progress) != 0)
            return -1;
    return 0;
}
