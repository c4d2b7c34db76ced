/* See slice_integrator.h. The integrator cannot tell the error of a table from its own. With an
 * inexact drive, the status therefore comes from a second model, whose tables count as exact. */
#include "common/hill/methods/problem/slice_integrator.h"

#include "common/hill/methods/problem/input_errors.h"
#include "common/hill/methods/problem/slice_model.h"
#include <math.h>
#include <stdio.h>

#define NEGLIGIBLE_DRIVE_ERROR 1e-5 /* of the tolerance */

enum pass { PASS_VALUES, PASS_STATUS, PASSES };

struct slice_integrator {
    const struct ivp *ivp;
    struct model_axis axis[SLICE_PARAMETERS];
    struct slice_model model[PASSES];
    struct model_problem problem[PASSES];
    void *shared[PASSES]; /* NULL for a pass that is not needed */
};

struct slice_integrator_work {
    const struct slice_integrator *integrator;
    enum isa isa;
    void *workspace[PASSES]; /* NULL until a point needs it */
    struct point_table table[PASSES];
};

static int set_up_pass(struct slice_integrator *s, enum pass pass, struct err *err)
{
    slice_model_init(&s->model[pass], s->ivp, pass == PASS_STATUS);
    s->problem[pass] =
        (struct model_problem){s->model[pass].model, s->axis, .integrator = s->ivp->integrator};
    return s->ivp->integrator->setup(&s->problem[pass], &s->shared[pass], err);
}

struct slice_integrator *slice_integrator_create(const struct ivp *ivp, struct err *err)
{
    const bool is_exact =
        input_errors_of_drive(ivp->drive) <= NEGLIGIBLE_DRIVE_ERROR * ivp->tolerance;
    struct slice_integrator *s = mem_alloc(1, sizeof *s);
    s->ivp = ivp;
    s->axis[SLICE_A] = (struct model_axis){ivp->a_parameter.axis, ivp->a_count};
    s->axis[SLICE_Q] = (struct model_axis){ivp->q_parameter.axis, ivp->q_count};
    s->axis[SLICE_A_COEFFICIENT] = (struct model_axis){ivp->a, ivp->a_count};
    s->axis[SLICE_Q_COEFFICIENT] = (struct model_axis){ivp->q, ivp->q_count};
    if (set_up_pass(s, PASS_VALUES, err) == 0 &&
        (is_exact || set_up_pass(s, PASS_STATUS, err) == 0))
        return s;
    slice_integrator_destroy(s);
    return NULL;
}

void slice_integrator_destroy(struct slice_integrator *s)
{
    for (int pass = 0; s != NULL && pass < PASSES; pass++) {
        if (s->shared[pass] != NULL)
            s->ivp->integrator->destroy(s->shared[pass]);
        slice_model_fini(&s->model[pass]);
    }
    mem_free(s);
}

double slice_integrator_point_cost_ns(const struct slice_integrator *s)
{
    return s->ivp->integrator->point_cost_ns(s->shared[PASS_VALUES]);
}

struct slice_integrator_work *slice_integrator_work_create(const struct slice_integrator *s,
                                                           enum isa isa)
{
    struct slice_integrator_work *w = mem_alloc(1, sizeof *w);
    *w = (struct slice_integrator_work){.integrator = s, .isa = isa};
    return w;
}

void slice_integrator_work_destroy(struct slice_integrator_work *w)
{
    for (int pass = 0; w != NULL && pass < PASSES; pass++) {
        if (w->workspace[pass] != NULL)
            w->integrator->ivp->integrator->workspace_destroy(w->workspace[pass]);
        point_table_fini(&w->table[pass]);
    }
    mem_free(w);
}

static int run_pass(struct slice_integrator_work *w, enum pass pass, const struct strip_points *p,
                    const struct progress *progress)
{
    const struct slice_integrator *s = w->integrator;
    const struct ivp *ivp = s->ivp;
    struct point_table *t = &w->table[pass];
    if (p->count == 0)
        return 0;
    if (w->workspace[pass] == NULL) {
        w->workspace[pass] = ivp->integrator->workspace_create(s->shared[pass], w->isa);
        point_table_init(t, s->model[pass].model, p->strip->stride);
    }
    point_table_reset(t, p->count);
    for (size_t i = 0; i < p->count; i++) {
        const double a = p->a[p->index[i]], q = p->q[p->index[i]];
        double room;
        t->parameter[SLICE_A][i] = a;
        t->parameter[SLICE_Q][i] = q;
        t->parameter[SLICE_A_COEFFICIENT][i] = *parameter_take(&ivp->a_parameter, &a, 1, &room);
        t->parameter[SLICE_Q_COEFFICIENT][i] = *parameter_take(&ivp->q_parameter, &q, 1, &room);
    }
    return ivp->integrator->solve(w->workspace[pass], t, progress);
}

/* Copies point i of the table to the strip. Returns whether all its errors are finite. */
static bool store_point(const struct slice_integrator_work *w, const struct strip_points *p,
                        size_t i)
{
    const struct slice_model *m = &w->integrator->model[PASS_VALUES];
    const struct point_table *t = &w->table[PASS_VALUES];
    struct strip *strip = p->strip;
    bool is_finite = true;
    for (const struct quantity_source *s = m->source; s < m->source + m->source_count; s++) {
        const size_t from = i * m->model->observable[s->observable].length + s->place;
        const size_t to = s->quantity * strip->stride + p->index[i];
        strip->value[to] = t->observed[s->observable].value[from];
        strip->error[to] = t->observed[s->observable].error[from];
        is_finite = is_finite && isfinite(strip->error[to]);
        if (s->needs_logarithm)
            strip_log(&strip->value[to], &strip->error[to], 0);
    }
    if (t->has_failed[i]) /* the reason is that of the first failure, which alone is reported */
        snprintf(p->fault[p->index[i]], FAULT_BYTES, "%s", t->reason);
    return is_finite;
}

int slice_integrator_solve(struct slice_integrator_work *w, const struct strip_points *points,
                           const struct progress *progress)
{
    const struct progress waiting = progress_waiting(progress);
    struct strip_points undecided = {.strip = points->strip, .q = points->q, .a = points->a};
    unsigned char *limited = points->strip->limited;
    if (run_pass(w, PASS_VALUES, points, &waiting) != 0)
        return -1;
    for (size_t i = 0; i < points->count; i++) {
        const bool is_limited = w->table[PASS_VALUES].is_limited[i];
        if (store_point(w, points, i) && is_limited && w->integrator->shared[PASS_STATUS] != NULL)
            undecided.index[undecided.count++] = points->index[i];
        else
            limited[points->index[i]] |= is_limited;
    }
    if (run_pass(w, PASS_STATUS, &undecided, &waiting) != 0)
        return -1;
    for (size_t i = 0; i < undecided.count; i++)
        limited[undecided.index[i]] |= w->table[PASS_STATUS].is_limited[i];
    return 0;
}
