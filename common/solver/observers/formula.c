/* A formula of time averages. It reads no steps, but the results of earlier observers. Its error is
 * propagated from theirs, unless their records give a smaller one (joint_error.h). */
#include "common/base/buf.h"
#include "common/model/sample.h"
#include "common/solver/method/cause_tracer.h"
#include "common/solver/observers/average_lanes.h"

struct formula_workspace {
    struct evaluator *evaluator;
    struct joint_formula *joint; /* may be NULL */
    struct cause_tracer *tracer;
};

static void plan_formula(struct observer_plan *plan, const struct observable *what, void *setup)
{
    (void)plan;
    (void)what;
    (void)setup;
}

static void create_formula(struct observer *ob)
{
    const struct model *m = ob->owner->plan->model;
    struct formula_workspace *w = ob->workspace;
    w->evaluator = evaluator_create(m, &ob->what->formula, 1);
    w->joint = joint_error_create(m, &m->graph, ob->what->formula);
    w->tracer = cause_tracer_create(m, &ob->what->formula, 1);
}

static void destroy_formula(struct observer *ob)
{
    const struct formula_workspace *w = ob->workspace;
    evaluator_destroy(w->evaluator);
    joint_error_destroy(w->joint);
    cause_tracer_destroy(w->tracer);
}

static bool start_formula(struct observer *ob, size_t lane)
{
    observer_complete(ob, lane);
    return true;
}

/* Returns the error of a formula that is NaN. It is that of a missing part (point_table.h), or NaN.
 */
static double explain_nan(const struct observer *ob, size_t point)
{
    const struct model *m = ob->owner->plan->model;
    const struct observed *observed = ob->owner->points->observed;
    bool *is_part AUTO_FREE = sample_find_observables(m, &ob->what->formula, 1);
    double error = NAN;
    for (size_t i = 0; i < m->observable_count; i++)
        if (is_part[i] && isnan(observed[i].value[point]))
            error = fmax(error, observed[i].error[point]);
    return error;
}

static void finish_formula(struct observer *ob, size_t lane, enum trajectory_end end)
{
    const struct formula_workspace *w = ob->workspace;
    const size_t point = ob->owner->lane[lane].point;
    const struct observed result = observer_result(ob, lane);
    (void)end;
    point_table_evaluate(ob->owner->points, w->evaluator, point, 1, &result.value, &result.error);
    if (isnan(*result.value))
        *result.error = explain_nan(ob, point);
    ob->causes[lane] = cause_tracer_run(w->tracer, ob->owner->points, point);
}

struct formula_lane {
    const struct observers *observers;
    size_t lane;
};

/* The observers are in the order of their observables, of which a few may have none. */
static struct joint_part describe_part(const void *context, size_t observable)
{
    const struct formula_lane *at = context;
    const size_t count = at->observers->plan->shared->setup_count;
    const struct observer *ob =
        &at->observers->observer[observable < count ? observable : count - 1];
    while (ob->setup->observable != observable)
        ob--;
    return average_lanes_describe(ob, at->lane);
}

static void accept_formula(struct observer *ob, size_t lane)
{
    const struct formula_workspace *w = ob->workspace;
    const struct point_table *points = ob->owner->points;
    const size_t point = ob->owner->lane[lane].point;
    const struct observed result = observer_result(ob, lane);
    finish_formula(ob, lane, TRAJECTORY_COMPLETE);
    point_table_causes(points, point)[ob->setup->observable] = ob->causes[lane];
    if (w->joint == NULL || !isfinite(*result.value))
        return;
    const struct joint_inputs in = {point_table_inputs(points, point).parameter, describe_part,
                                    &(struct formula_lane){ob->owner, lane}};
    *result.error = fmin(*result.error, joint_error_find(w->joint, &in));
}

const struct observer_kind formula_observer = {.workspace_bytes = sizeof(struct formula_workspace),
                                               .plan = plan_formula,
                                               .create = create_formula,
                                               .destroy = destroy_formula,
                                               .start = start_formula,
                                               .finish = finish_formula,
                                               .accept = accept_formula};
