/* One point over time, solved as a slice of its own. */
#include "common/hill/internal.h"

#include <stdio.h>

/* The drive is continued beyond its span, unless it is interpolated or has a linear background. */
static void continue_drive(const struct hill_plan *plan, struct model *m)
{
    const bool continues = m->period == NODE_NONE &&
                           plan->form->background_coefficient == NODE_NONE &&
                           table_rows_needed(m->drive->rows.interpolation) == 0;
    for (size_t i = 0; continues && i < m->drive->value_count; i++) {
        struct drive_value *v = &m->drive->value[i];
        if (v->role == DRIVE_TO)
            v->node = node_apply(&m->graph, NODE_MAX, v->node, m->times.to);
    }
}

static int plan_point(struct slice *s, struct err *err)
{
    struct formulation *f = &s->formulation;
    for (int k = 0; k < 2; k++) {
        const int axis = s->numbers.form->terms.axis[k];
        if (axis >= 0)
            f->axis[k] = (struct parameter_axis){.value = &s->numbers.at[axis], .count = 1};
    }
    f->requested = f->requested == HILL_INTEGRATOR ? HILL_INTEGRATOR : HILL_POINTWISE;
    return slice_plan_create(f, &s->grid, err);
}

static int solve_point(struct hill_cache *cache, const struct slice *s, const struct arrays *out,
                       const struct progress *progress, struct err *err)
{
    const struct parameter_axis *axis = s->formulation.axis;
    struct solver *solver = solver_create(s->grid, isa_default());
    const int rc = solver_points(solver, 1, axis[HILL_Q].value, axis[HILL_A].value, out->value,
                                 out->error[0] != NULL ? out->error : NULL, out->status,
                                 progress->yield, progress->arg);
    snprintf(cache->reason, cache->reason_size, "%s", solver_reason(solver));
    solver_destroy(solver);
    return rc != 0 ? progress_stopped(err) : 0;
}

bool hill_curve_decline(struct hill_cache *cache, const double *coordinates, size_t count,
                        double end)
{
    struct router *router = hill_cache_find_router(cache);
    return router != NULL && router_prefers_model_curve(router, coordinates, count, end);
}

int hill_curve_solve(struct hill_cache *cache, struct model *model, const double *coordinates,
                     const struct arrays *out, const struct progress *progress, struct err *err)
{
    const struct hill_plan *plan = cache->plan;
    continue_drive(plan, model);
    struct hill_form *form = hill_form_create(model, plan->form->count, NULL);
    struct slice *s = slice_describe(plan->job, form, coordinates, plan->reference, err);
    const int rc =
        s != NULL && plan_point(s, err) == 0 ? solve_point(cache, s, out, progress, err) : -1;
    slice_destroy(s);
    hill_form_destroy(form);
    return rc;
}
