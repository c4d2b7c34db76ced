/* See integrator.h. Every time at which a value is wanted ends a step. */
#include "common/reference/integrator.h"

#include "common/base/arena.h"
#include "common/base/buf.h"
#include "common/reference/method.h"
#include "common/solver/method/point_times.h"
#include <float.h>
#include <gsl/gsl_errno.h>
#include <gsl/gsl_odeiv2.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum {
    STEPS_MAX = 200000, /* in addition to one for each value */
    STEPS_MIN = 64,     /* over the whole span, so that pulses are seen */
};

#define AMPLITUDE_FLOOR 1e-3 /* of a state's amplitude: the absolute part of its tolerance */
#define LARGEST_FLOOR   1e-9 /* of the largest amplitude: that of a state which is still zero */

/* Value `index` of an observable, which is wanted after the time `distance` from the start. */
struct demand {
    double distance, t;
    size_t observable, index;
};

struct integration {
    const struct model *model;
    struct evaluator *rates, *initial;
    struct evaluator **signal, **time; /* [observable_count]; NULL where there is no such node */
    struct point_times *times;
    struct demand *demand;
    size_t demand_count;
    struct variable_values *state_input; /* [state_count] */
    double **result;                     /* [state_count] */
    double *y, *amplitude, *scale;       /* [state_count] */
    double *state_error;                 /* [state_count] the sum of the local tolerances */

    struct point_table *points;
    size_t point, steps;
    double t, step, step_max, tolerance;
    gsl_odeiv2_system callbacks;
    gsl_odeiv2_driver *driver;
};

static bool is_supported(const struct model *m, const struct observable *o)
{
    return m->event_count == 0 && (o->kind <= OBSERVE_LNABS || o->kind == OBSERVE_END);
}

/* ---- the model's functions ---- */

/* Evaluates `count` nodes at the current point. */
static void evaluate(struct integration *w, struct evaluator *e, double t, const double *y,
                     double *value, size_t count)
{
    struct evaluator_inputs in = point_table_inputs(w->points, w->point);
    for (size_t i = 0; i < w->model->state_count; i++)
        w->state_input[i] = (struct variable_values){&y[i], NULL, 0};
    for (size_t i = 0; i < count; i++)
        w->result[i] = &value[i];
    in.time = (struct variable_values){&t, NULL, 0};
    in.state = w->state_input;
    evaluator_run(e, &in, 1, w->result, NULL);
}

static int evaluate_rates(double t, const double y[], double rate[], void *arg)
{
    struct integration *w = arg;
    evaluate(w, w->rates, t, y, rate, w->model->state_count);
    for (size_t i = 0; i < w->model->state_count; i++)
        if (!isfinite(rate[i]))
            return GSL_FAILURE; /* GSL tries a shorter step */
    return GSL_SUCCESS;
}

/* ---- steps ---- */

static void drop_driver(void *integration)
{
    struct integration *w = integration;
    if (w->driver != NULL)
        gsl_odeiv2_driver_free(w->driver);
    w->driver = NULL;
}

/* GSL's absolute tolerances are fixed, so its driver is replaced whenever an amplitude has grown.
 */
static bool update_driver(struct integration *w)
{
    const size_t n = w->model->state_count;
    double largest = 0;
    for (size_t i = 0; i < n; i++) {
        if (fabs(w->y[i]) > 4 * w->amplitude[i]) {
            w->amplitude[i] = fabs(w->y[i]);
            drop_driver(w);
        }
        largest = fmax(largest, w->amplitude[i]);
    }
    if (w->driver != NULL)
        return true;
    for (size_t i = 0; i < n; i++)
        w->scale[i] =
            fmax(AMPLITUDE_FLOOR * w->amplitude[i], fmax(LARGEST_FLOOR * largest, 1e-250));
    w->driver = gsl_odeiv2_driver_alloc_scaled_new(&w->callbacks, gsl_odeiv2_step_rk8pd, w->step,
                                                   w->tolerance, w->tolerance, 1, 1, w->scale);
    return w->driver != NULL;
}

/* No step across a jump meets the tolerance. An Euler step of a few units in the last place of t
 * crosses it. */
static const char *cross_jump(struct integration *w, double end)
{
    const double length = 8 * DBL_EPSILON * fmax(fabs(w->t), w->step_max);
    const double t = fabs(end - w->t) < length ? end : w->t + copysign(length, end - w->t);
    double *rate = w->scale;
    drop_driver(w);
    if (evaluate_rates(t, w->y, rate, w) != GSL_SUCCESS)
        return "the right-hand side of the equation is not finite";
    for (size_t i = 0; i < w->model->state_count; i++)
        w->y[i] += (t - w->t) * rate[i];
    w->step = t - w->t;
    w->t = t;
    return NULL;
}

/* Returns NULL, or why the integration cannot go on. */
static const char *take_step(struct integration *w, double end)
{
    const double before = w->t;
    if (++w->steps > STEPS_MAX + w->demand_count)
        return "GSL needs too many steps; the equation may be stiff, discontinuous or singular, or "
               "the time span too long";
    w->step = copysign(fmin(fabs(w->step), w->step_max), end - w->t);
    if (!update_driver(w))
        return "GSL is out of memory";
    const gsl_odeiv2_driver *d = w->driver;
    const int status =
        gsl_odeiv2_evolve_apply(d->e, d->c, d->s, &w->callbacks, &w->t, end, &w->step, w->y);
    for (size_t i = 0; i < w->model->state_count; i++)
        w->state_error[i] += w->tolerance * (fabs(w->y[i]) + w->scale[i]);
    return status == GSL_SUCCESS && w->t != before ? NULL : cross_jump(w, end);
}

/* ---- a point ---- */

static int compare_demands(const void *left, const void *right)
{
    const struct demand *x = left, *y = right;
    return (x->distance > y->distance) - (x->distance < y->distance);
}

/* Makes all values undefined, and lists those that can be computed in the order of integration. */
static void list_demands(struct integration *w, const double *times)
{
    const struct model *m = w->model;
    const double end = times[m->times.count - 1], direction = end < times[0] ? -1 : 1;
    w->demand_count = 0;
    for (size_t j = 0; j < m->observable_count; j++) {
        const struct observable *o = &m->observable[j];
        const struct observed *to = &w->points->observed[j];
        if (!observable_needs_trajectory(o))
            continue;
        if (!is_supported(m, o))
            point_table_fail(w->points, w->point,
                             "for systems of equations, GSL cannot compute maxima, means, events, "
                             "derivatives across moving jumps, Poincaré sections or Lyapunov "
                             "exponents");
        for (size_t k = 0; k < o->length; k++) {
            double t = o->kind == OBSERVE_SERIES ? times[k] : end;
            to->value[w->point * o->length + k] = to->error[w->point * o->length + k] = NAN;
            if (w->time[j] != NULL)
                evaluate(w, w->time[j], 0, w->y, &t, 1);
            if (is_supported(m, o) && direction * (t - times[0]) >= 0)
                w->demand[w->demand_count++] = (struct demand){fabs(t - times[0]), t, j, k};
        }
    }
    qsort(w->demand, w->demand_count, sizeof *w->demand, compare_demands);
}

static void store_demand(struct integration *w, const struct demand *d)
{
    const struct observable *o = &w->model->observable[d->observable];
    const struct observed *to = &w->points->observed[d->observable];
    double *value = &to->value[w->point * o->length + d->index];
    double *error = &to->error[w->point * o->length + d->index];
    *value = w->t;
    *error = DBL_EPSILON * fabs(w->t);
    if (o->kind == OBSERVE_END)
        return;
    struct evaluator_inputs in = point_table_inputs(w->points, w->point);
    for (size_t i = 0; i < w->model->state_count; i++)
        w->state_input[i] = (struct variable_values){&w->y[i], &w->state_error[i], 0};
    in.time = (struct variable_values){&w->t, NULL, 0};
    in.state = w->state_input;
    evaluator_run(w->signal[d->observable], &in, 1, &value, &error);
    if (o->kind == OBSERVE_LNABS) {
        *error /= fabs(*value);
        *value = log(fabs(*value));
    }
}

static void start_point(struct integration *w)
{
    const size_t n = w->model->state_count;
    const double *times = point_times_get(w->times, 0, w->points, w->point).value;
    list_demands(w, times);
    evaluate(w, w->initial, times[0], w->y, w->y, n);
    memset(w->amplitude, 0, n * sizeof *w->amplitude);
    memset(w->state_error, 0, n * sizeof *w->state_error);
    drop_driver(w);
    w->t = times[0];
    w->steps = 0;
    w->step_max = w->demand_count > 0 ? w->demand[w->demand_count - 1].distance / STEPS_MIN : 0;
    w->step = w->step_max / 64;
}

/* Returns -1 if the progress callback stopped it. */
static int solve_point(struct integration *w, const struct progress *progress)
{
    start_point(w);
    for (const struct demand *d = w->demand; d < w->demand + w->demand_count; d++) {
        while (w->t != d->t) {
            const char *failure = take_step(w, d->t);
            if (failure != NULL) {
                point_table_fail(w->points, w->point,
                                 "the integration stopped at t = %.9g because %s", w->t, failure);
                return 0;
            }
            cancel_poll();
            if (progress->partial != NULL)
                *progress->partial =
                    (d->distance - fabs(d->t - w->t)) / w->demand[w->demand_count - 1].distance;
            if (progress->yield != NULL &&
                progress->yield(progress->arg, progress->done + w->point) != 0)
                return -1;
        }
        store_demand(w, d);
    }
    return 0;
}

/* An arena cannot free GSL's driver, so it lives for one call only. */
static int solve_points(void *workspace, struct point_table *points,
                        const struct progress *progress)
{
    struct integration *w = workspace;
    struct arena_cleanup cleanup;
    int status = 0;
    arena_cleanup_push(&cleanup, drop_driver, w);
    w->points = points;
    for (w->point = 0; status == 0 && w->point < points->count; w->point++)
        status = solve_point(w, progress);
    arena_cleanup_pop(&cleanup);
    drop_driver(w);
    return status;
}

/* ---- the method ---- */

static int set_up(const struct model_problem *problem, void **shared, struct err *err)
{
    (void)err;
    reference_disable_abort();
    *shared = model_copy(problem->model);
    return 0;
}

static void destroy_shared(void *shared)
{
    model_destroy(shared);
}

static double predict_cost_ns(const void *shared)
{
    (void)shared;
    return REFERENCE_POINT_NS;
}

static struct evaluator *compile_node(const struct model *m, node_id node)
{
    return node != NODE_NONE ? evaluator_create(m, &node, 1) : NULL;
}

static void compile_states(struct integration *w)
{
    const struct model *m = w->model;
    node_id *node = mem_alloc(m->state_count + 1, sizeof *node);
    for (size_t i = 0; i < m->state_count; i++)
        node[i] = m->state[i].rhs;
    w->rates = evaluator_create(m, node, m->state_count);
    for (size_t i = 0; i < m->state_count; i++)
        node[i] = m->state[i].initial;
    w->initial = evaluator_create(m, node, m->state_count);
    mem_free(node);
}

static void *create_workspace(const void *shared, enum isa isa)
{
    const struct model *m = shared;
    const size_t n = m->state_count;
    struct integration *w = mem_alloc(1, sizeof *w);
    size_t values = 1;
    (void)isa;
    *w = (struct integration){
        .model = m,
        .signal = mem_alloc(2 * m->observable_count + 1, sizeof(struct evaluator *)),
        .times = point_times_create(m, 1),
        .state_input = mem_alloc(n + 1, sizeof *w->state_input),
        .result = mem_alloc(n + 1, sizeof *w->result),
        .y = mem_alloc(4 * n + 1, sizeof *w->y),
        .tolerance = reference_local_tolerance(m->tolerance),
        .callbacks = {evaluate_rates, NULL, n, w}};
    w->time = w->signal + m->observable_count;
    w->amplitude = w->y + n;
    w->scale = w->amplitude + n;
    w->state_error = w->scale + n;
    compile_states(w);
    for (size_t j = 0; j < m->observable_count; j++) {
        const struct observable *o = &m->observable[j];
        if (!is_supported(m, o))
            continue;
        w->signal[j] = compile_node(m, o->node);
        w->time[j] = compile_node(m, o->time);
        values += o->length;
    }
    w->demand = mem_alloc(values, sizeof *w->demand);
    return w;
}

static void destroy_workspace(void *workspace)
{
    struct integration *w = workspace;
    for (size_t j = 0; j < 2 * w->model->observable_count; j++)
        evaluator_destroy(w->signal[j]);
    evaluator_destroy(w->rates);
    evaluator_destroy(w->initial);
    point_times_destroy(w->times);
    mem_free(w->signal);
    mem_free(w->demand);
    mem_free(w->state_input);
    mem_free(w->result);
    mem_free(w->y);
    mem_free(w);
}

const struct model_method reference_integrator = {
    .name = "GSL",
    .computes = observable_needs_trajectory,
    .setup = set_up,
    .destroy = destroy_shared,
    .point_cost_ns = predict_cost_ns,
    .workspace_create = create_workspace,
    .workspace_destroy = destroy_workspace,
    .solve = solve_points,
};
