#include "common/solver/taylor/integrator.h"

#include "common/base/buf.h"
#include "common/solver/course/course.h"
#include "common/solver/drive/function.h"
#include "common/solver/method/input_errors.h"
#include <math.h>
#include <string.h>

enum {
    TRIAL_POINTS = 64,      /* spread evenly over the grid */
    EASY_POINTS_MIN = 56,   /* of those */
    TRIAL_YIELDS_MAX = 64,  /* bounds the work of a trial */
    TUNED_POINTS_MIN = 1000 /* tuning does not pay for fewer points */
};

#define FORMULA_SHARE 1e-4 /* of the tolerance, for the rounding errors of w */

/* Appends the segments of w, shifted by `shift`, as far as they extend the list. */
static size_t append_segments(struct ode_segment *list, size_t count, const struct curve *w,
                              double shift)
{
    for (size_t k = 0; k < w->count; k++) {
        const struct segment *s = &w->segments[k];
        double t0 = s->t0 + shift, t1 = s->t1 + shift;
        if (shift > 0 && !(t1 > list[count - 1].t1))
            continue;
        while (shift > 0 && list[count - 1].t0 >= t0) /* this segment covers that one */
            count--;
        list[count++] = (struct ode_segment){t0, t1, s->error, w->coef + s->at, (int)s->n};
    }
    return count;
}

/* Gives the integrator the segments of w, repeated periodically up to the end of the reductions.
 * Every segment takes a step, so no point gets beyond ODE_STEPS of them. */
static void load_drive(struct integrator *in)
{
    const struct drive *d = in->ivp->drive;
    double period = in->ivp->cycle.period, rest = course_end(in->outputs) - d->t1;
    double periods = period > 0 && rest > 0 ? fmin(ceil(rest / period), ODE_STEPS + 1) : 0;
    size_t count = 0, capacity = 0, reachable = d->w.count + ODE_STEPS + 1;
    struct ode_segment *list = NULL;
    for (size_t n = 0; n <= (size_t)periods && count <= reachable; n++) {
        if (count + d->w.count >= capacity) {
            capacity = 2 * count + d->w.count + 1;
            list = mem_resize(list, capacity, sizeof *list);
        }
        count = append_segments(list, count, &d->w, (double)n * period);
    }
    ode_take_drive(in->ode, list, count);
    mem_free(list);
}

/* Whether a ddz should compute w from its formula, which is faster than the segments of the drive.
 * The formula must be short and smooth, and its rounding errors negligible: unlike those of the
 * drive, they would count towards the status. */
static bool prefers_formula(const struct ivp *ivp, const struct sweep_spec *spec)
{
    const struct drive *d = ivp->drive;
    struct function w = {.solution = &(struct y_solution){0}};
    double bound, error;
    if (spec->ddz == NULL || spec->w == NULL || spec->interpolation != SWEEP_EXACT ||
        spec->f != NULL || spec->y_count > 0 || ivp->cycle.period > 0)
        return false;
    drive_bounds(&d->w, d->t0, d->t1, 0, &bound, &error);
    if (!(error <= FORMULA_SHARE * spec->tolerance * bound) ||
        function_compile(&w, spec->w, spec->bindings, "", NULL) != 0)
        return false;
    const bool is_smooth = function_shows_all(w.expr);
    function_fini(&w);
    return is_smooth;
}

int integrator_init(struct integrator *in, const struct ivp *ivp, const struct outputs *outputs,
                    const struct sweep_spec *spec, struct err *err)
{
    bool is_coupled = spec->interpolation == SWEEP_COUPLED;
    const struct ode_spec equation = {
        .bindings = spec->bindings,
        .ddz = spec->ddz,
        .f = is_coupled || spec_has_coefficients(spec) ? spec->f : NULL,
        .w = is_coupled || prefers_formula(ivp, spec) ? spec->w : NULL,
        .u = spec->u,
        .v = spec->v,
        .damping = spec->damping,
        .force = {spec->force[0], spec->force[1], spec->force[2]},
        .y_from = spec->y_from,
        .y_start = {spec->y_start[0], spec->y_start[1]},
        .y_start_error = {spec->y_start_error[0], spec->y_start_error[1]},
        .from = spec->times[0],
        .tolerance = spec->tolerance,
        .has_amplitude_norm = spec->has_amplitude_norm,
        .background_lost = ivp->drive->background_lost,
        .breaks = spec->breaks,
        .break_count = spec->break_count,
    };
    *in = (struct integrator){.ivp = ivp, .outputs = outputs};
    if (ode_create(&equation, outputs, &in->ode, err) != 0)
        return -1;
    load_drive(in);
    return 0;
}

void integrator_fini(struct integrator *in)
{
    ode_destroy(in->ode);
}

static int stop_long_trial(void *arg, size_t points_done)
{
    int *yields = arg;
    (void)points_done;
    return ++*yields > TRIAL_YIELDS_MAX;
}

/* Solves the points whose coefficients are in the batch. */
static int solve_batch(struct integrator_workspace *w, size_t count,
                       const struct progress *progress)
{
    struct ode_batch *b = w->batch;
    b->count = count;
    input_errors_evaluate_start(w->integrator->ivp, count, w->a, w->q,
                                (double *const[]){b->start[0], b->start[1]},
                                (double *const[]){b->start_error[0], b->start_error[1]});
    return ode_work_solve(w->work, b, progress->yield, progress->arg, progress->done);
}

/* The axes of a plan for a range hold coefficients instead of parameters, so the coefficients must
 * not be derived from them again. Returns the workspace, owned, with the statistics of the trial.
 */
static struct integrator_workspace *solve_trial_points(const struct integrator *in, bool may_repeat)
{
    const struct ivp *ivp = in->ivp;
    struct integrator_workspace *w = integrator_workspace_create(in, isa_default());
    size_t points = ivp->q_count * ivp->a_count;
    size_t count = points < TRIAL_POINTS ? points : TRIAL_POINTS;
    int yields = 0;
    if (!may_repeat)
        ode_work_begin_trial(w->work);
    for (size_t i = 0; i < count; i++) {
        size_t at = (size_t)((double)points * ((double)i + 0.5) / (double)count);
        w->q[i] = ivp->q_parameter.axis[at / ivp->a_count];
        w->a[i] = ivp->a_parameter.axis[at % ivp->a_count];
        w->batch->q[i] = ivp->q_parameter.taken[at / ivp->a_count];
        w->batch->a[i] = ivp->a_parameter.taken[at % ivp->a_count];
    }
    solve_batch(w, count, &(struct progress){.yield = stop_long_trial, .arg = &yields});
    return w;
}

/* The second round checks and corrects the first, and measures the cost. */
bool integrator_tune(struct integrator *in, bool needs_easy_points)
{
    if (in->ivp->q_count * in->ivp->a_count < TUNED_POINTS_MIN && !needs_easy_points)
        return true;
    for (int round = 0; round < 2; round++) {
        struct integrator_workspace *w = solve_trial_points(in, round > 0);
        const bool is_hard = round == 0 && ode_work_count_easy(w->work) < EASY_POINTS_MIN;
        ode_tune(in->ode, w->work);
        in->point_ns = ode_work_cost_ns(w->work);
        integrator_workspace_destroy(w);
        if (is_hard && needs_easy_points)
            return false;
    }
    return true;
}

double integrator_point_cost_ns(const struct integrator *in)
{
    if (in->point_ns > 0)
        return in->point_ns;
    struct integrator_workspace *w = solve_trial_points(in, true);
    double ns = ode_work_cost_ns(w->work);
    integrator_workspace_destroy(w);
    return ns;
}

struct integrator_workspace *integrator_workspace_create(const struct integrator *in, enum isa isa)
{
    struct integrator_workspace *w = mem_alloc(1, sizeof *w);
    w->integrator = in;
    w->work = ode_work_create(in->ode, isa);
    w->batch = ode_batch_create(in->outputs);
    w->batch->seen[0] = w->a;
    w->batch->seen[1] = w->q;
    return w;
}

void integrator_workspace_destroy(struct integrator_workspace *w)
{
    ode_work_destroy(w->work);
    ode_batch_destroy(w->batch);
    mem_free(w);
}

int integrator_solve(struct integrator_workspace *w, size_t count, const struct progress *progress)
{
    const struct ivp *ivp = w->integrator->ivp;
    struct ode_batch *b = w->batch;
    memmove(b->q, parameter_take(&ivp->q_parameter, w->q, count, b->q), count * sizeof *b->q);
    memmove(b->a, parameter_take(&ivp->a_parameter, w->a, count, b->a), count * sizeof *b->a);
    return solve_batch(w, count, progress);
}
