/* See background.h. */
#include "common/hill/drive/background.h"

#include "common/base/arena.h"
#include "common/hill/drive/curve.h"
#include "common/solver/method/method.h"
#include <math.h>

#define TOLERANCE 1e-13 /* its local errors are those of rounding */

enum {
    STEPS_PER_SEGMENT = 2, /* of a term, which cover about the same time */
    STEP_SIZE = 2,         /* the memory that a step may take for each state, in segments */
};

static int read_start(const struct hill_slice *s, double *start, double *error, struct err *err)
{
    for (size_t i = 0; i < s->form->background_count; i++) {
        const struct expr_node x =
            node_evaluate(&s->form->model->graph, s->form->background_start[i], s->at);
        start[i] = x.value;
        error[i] = x.rounding;
        if (!isfinite(x.value))
            return err_set(err, ERR_JOB_REFUSED, "the initial condition of %s is not finite",
                           s->form->background_name[i]);
    }
    return 0;
}

/* A track records the signals of the observables, so each state is observed. */
static struct model *build_model(const struct drive_spec *spec, const double *start,
                                 const double *error)
{
    const struct hill_form *form = spec->slice->form;
    struct model *m = model_create();
    for (size_t i = 0; i < form->background_count; i++) {
        struct observable series = observable_of(OBSERVE_SERIES);
        series.node = model_add_state(m, form->background_name[i]);
        m->state[i].rhs = drive_spec_bind(spec, form->background_rate[i], &m->graph);
        m->state[i].initial = node_rounded(&m->graph, start[i], error[i]);
        model_add_observable(m, &series);
    }
    m->times.from = node_constant(&m->graph, spec->slice->times[0]);
    m->times.to = node_constant(&m->graph, spec->w_to);
    m->tolerance = TOLERANCE;
    m->steps_max = (size_t)fmax(STEPS_PER_SEGMENT * CURVE_SEGMENTS_MAX,
                                (double)spec->segments_max / (double)(STEP_SIZE * m->state_count));
    return m;
}

static int poll_cancellation(void *arg, size_t points_done)
{
    (void)arg, (void)points_done;
    cancel_poll();
    return 0;
}

static int record_track(const struct method *method, const struct model *m, double end,
                        struct track *track, struct err *err)
{
    const struct model_problem problem = {.model = m, .integrator = method};
    double last[HILL_BACKGROUND_MAX];
    struct point_table point;
    void *shared;
    if (method->setup(&problem, &shared, err) != 0)
        return -1;
    void *workspace = method->workspace_create(shared, isa_default());
    point_table_init_borrowing(&point, m);
    point_table_reset(&point, 1);
    point.is_alone = true;
    point.series->time = &end;
    point.series->track = track;
    for (size_t i = 0; i < m->state_count; i++)
        point.observed[i].value = &last[i];
    method->solve(workspace, &point, &(struct progress){.yield = poll_cancellation});
    const size_t steps = track->states == m->state_count ? track_count_steps(track) : 0;
    const double reached =
        steps > 0 ? track_find_step(track, steps - 1)->end : m->graph.node[m->times.from].value;
    const bool is_complete = !point.has_failed[0] && steps > 0 && reached >= end;
    if (!is_complete) {
        err_set(err, ERR_JOB_REFUSED, "the background solution cannot be continued beyond t = %.9g",
                reached);
        err_hint(err, "end the time span earlier, or change the initial conditions");
    }
    point_table_fini(&point);
    method->workspace_destroy(workspace);
    method->destroy(shared);
    return is_complete ? 0 : -1;
}

struct track *background_integrate(const struct drive_spec *spec, struct err *err)
{
    double start[HILL_BACKGROUND_MAX] = {0}, error[HILL_BACKGROUND_MAX] = {0};
    if (read_start(spec->slice, start, error, err) != 0)
        return NULL;
    struct model *m = build_model(spec, start, error);
    struct track *track = track_allocate();
    const int rc = record_track(spec->taylor, m, spec->w_to, track, err);
    model_destroy(m);
    if (rc == 0)
        return track;
    track_destroy(track);
    return NULL;
}

double background_find_loss(const struct track *t)
{
    for (size_t k = 0; k < track_count_steps(t); k++) {
        const struct track_step *step = track_find_step(t, k);
        for (size_t i = 0; i < t->states; i++)
            if (!isfinite(track_find_errors(t, step)[i]))
                return step->start;
    }
    return INFINITY;
}
