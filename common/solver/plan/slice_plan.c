/* See slice_plan.h. */
#include "common/solver/plan/internal.h"

#include "common/solver/drive/period_find.h"
#include <string.h>
#include <math.h>

static int set_up(struct slice_plan *plan, const struct sweep_spec *spec, struct err *err)
{
    if (ivp_init(&plan->ivp, spec, err) != 0)
        return -1;
    plan->choice = planner_choose(&plan->ivp, spec->reference);
    const struct estimate *estimate = &plan->choice.estimate[plan->choice.chosen];
    plan->method = estimate->method;
    plan->ivp.integrator = planner_integrator();
    return plan->method->setup(&plan->ivp, spec, estimate, &plan->shared, err);
}

/* Returns the plan of one formulation of spec, or NULL. */
static struct slice_plan *create_plan(const struct sweep_spec *spec,
                                      const struct sweep_spec *formulation, struct err *err)
{
    struct slice_plan *plan = mem_alloc(1, sizeof *plan);
    plan->w_from = spec->w_from;
    plan->w_to = spec->w_to;
    if (set_up(plan, formulation, err) == 0)
        return plan;
    slice_plan_destroy(plan);
    return NULL;
}

/* If no formulation can be set up, the error is that of the caller's own. */
static int create_first(const struct sweep_spec *wanted, bool allows_period,
                        struct slice_plan **out, struct err *err)
{
    struct sweep_spec spec = *wanted, formulations[PLANNER_FORMULATIONS];
    *out = NULL;
    if (period_settle(&spec, err) != 0)
        return -1;
    size_t count = planner_formulations(&spec, formulations);
    for (size_t i = 0; *out == NULL && i < count; i++) {
        if (formulations[i].period_is_unstated && !allows_period)
            break;
        bool is_own = formulations[i].ddz == spec.ddz && !formulations[i].period_is_unstated;
        *out = create_plan(&spec, &formulations[i], is_own ? err : NULL);
    }
    return *out != NULL ? 0 : -1;
}

int slice_plan_create(const struct sweep_spec *wanted, struct slice_plan **out, struct err *err)
{
    return create_first(wanted, true, out, err);
}

int slice_plan_create_whole(const struct sweep_spec *wanted, struct slice_plan **out,
                            struct err *err)
{
    return create_first(wanted, false, out, err);
}

int slice_plan_create_shortcut(const struct sweep_spec *wanted, struct slice_plan **out,
                               struct err *err)
{
    struct sweep_spec other;
    bool is_shortcut = planner_prefers_period(wanted, &other);
    *out = is_shortcut || planner_prefers_span(wanted, &other) ? create_plan(wanted, &other, NULL)
                                                               : NULL;
    if (*out == NULL && slice_plan_create(wanted, out, err) == 0)
        return 0;
    if (*out == NULL && planner_has_late_orbit(wanted, &other)) {
        *out = create_plan(wanted, &other, NULL);
        is_shortcut = true;
    }
    if (*out == NULL)
        return -1;
    (*out)->is_shortcut = is_shortcut;
    (*out)->has_orbit = is_shortcut && spec_has_orbit(&other);
    return 0;
}

bool slice_plan_is_shortcut(const struct slice_plan *plan)
{
    return plan->is_shortcut;
}

bool slice_plan_has_orbit(const struct slice_plan *plan)
{
    return plan->has_orbit;
}

void slice_plan_destroy(struct slice_plan *plan)
{
    if (plan == NULL)
        return;
    if (plan->shared != NULL)
        plan->method->destroy(plan->shared);
    ivp_fini(&plan->ivp);
    mem_free(plan);
}

size_t slice_plan_drive_samples(const struct slice_plan *plan, size_t max, double *t, double *w)
{
    return drive_samples(plan->ivp.drive, plan->w_from, plan->w_to, max, t, w);
}

size_t slice_plan_sample_drive(const struct sweep_spec *spec, size_t max, double *t, double *w)
{
    struct sweep_spec own = *spec;
    struct drive *drive;
    own.period_check = PERIOD_CHECK_NONE;
    if (!own.finds_period)
        memset(own.force, 0, sizeof own.force);
    if (period_settle(&own, NULL) != 0 || drive_create(&own, &drive, NULL) != 0)
        return 0;
    size_t count = drive_samples(drive, own.w_from, own.w_to, max, t, w);
    drive_destroy(drive);
    return count;
}

void slice_plan_coefficients(const struct slice_plan *plan, size_t count,
                             const double *const value[2], double *room,
                             const double *coefficient[2])
{
    const struct ivp *ivp = &plan->ivp;
    coefficient[0] = parameter_take(&ivp->q_parameter, value[0], count, room);
    coefficient[1] = parameter_take(&ivp->a_parameter, value[1], count, room + count);
}

void slice_plan_range(const struct slice_plan *plan, double low[2], double high[2])
{
    const struct grid *g = &plan->ivp.grid;
    bool is_unbounded = plan->method->is_unbounded;
    low[0] = is_unbounded ? -(double)INFINITY : g->q_min;
    low[1] = is_unbounded ? -(double)INFINITY : g->a_min;
    high[0] = is_unbounded ? (double)INFINITY : g->q_max;
    high[1] = is_unbounded ? (double)INFINITY : g->a_max;
}

double slice_plan_period(const struct slice_plan *plan)
{
    const struct ivp *ivp = &plan->ivp;
    return ivp->period_is_unstated ? 0 : ivp->cycle.period;
}

bool slice_plan_uses_monodromy(const struct slice_plan *plan)
{
    return plan->ivp.outputs.has_monodromy;
}

double slice_plan_radians(const struct slice_plan *plan, const double value[2], double end)
{
    const struct ivp *ivp = &plan->ivp;
    double room;
    const double q = fabs(*parameter_take(&ivp->q_parameter, &value[0], 1, &room));
    const double a = fabs(*parameter_take(&ivp->a_parameter, &value[1], 1, &room));
    return (end - ivp->from) * sqrt(ivp->u_bound + a * ivp->v_bound + q * ivp->w_bound);
}

bool slice_plan_is_hill(const struct slice_plan *plan)
{
    return plan->ivp.not_hill == NULL;
}

bool slice_plan_finds_extrema(const struct slice_plan *plan)
{
    return planner_finds_extrema(plan->method, plan->shared);
}

double slice_plan_point_cost_ns(const struct slice_plan *plan)
{
    return plan->method->point_cost_ns(plan->shared) * (double)plan->ivp.pieces.count;
}

/* Methods that come before the chosen one in the planner's table are slower, and are not listed. */
struct plan_summary slice_plan_summary(const struct slice_plan *plan)
{
    struct plan_summary summary = {.method = plan->method->name};
    if (plan->ivp.outputs.reduction_count > 0 && !plan->method->is_unbounded)
        summary.reducer =
            slice_plan_finds_extrema(plan) ? "turning points of the propagator" : "Taylor series";
    for (size_t i = plan->choice.chosen + 1;
         i < plan->choice.count && summary.rejected_count < PLAN_ALTERNATIVES_MAX; i++) {
        const struct estimate *e = &plan->choice.estimate[i];
        summary.rejected[summary.rejected_count].method = e->method->name;
        summary.rejected[summary.rejected_count++].reason =
            e->declined != NULL ? e->declined : "no time would be saved on this grid";
    }
    return summary;
}
