#include "common/reference/stepper.h"

#include <float.h>
#include <gsl/gsl_errno.h>
#include <math.h>
#include <string.h>

enum {
    STIFFNESS_INTERVAL = 64,  /* steps between two tests for stiffness or a stall */
    PROGRESS_INTERVAL = 4096, /* steps between two projections of their total number */
    SETTLED_STEPS = 16384,    /* after which the average step size is taken to be typical */
    RESCALE_EXPONENT = 100,   /* a linear solution stays within 2 to the plus or minus this */
};

#define AMPLITUDE_FLOOR 1e-3 /* of a component's amplitude: the absolute part of its tolerance */
#define STIFF_DECAY     3 /* decay rate times step size at which rk8pd nears its stability limit */
#define STIFF_LOOSENING 100  /* msbdf does not reach the tolerances of rk8pd */
#define STEPS_PER_DIGIT 30   /* at least, over the whole span, so that pulses are seen */
#define STALL           0.01 /* of the longest step: less progress between two tests is a stall */
#define HOPELESS        100  /* times the step limit: a projection beyond it ends the point */

static int evaluate_rate(double t, const double y[], double rate[], void *arg)
{
    const struct reference_stepper *s = arg;
    reference_system_rate(s->system, s->evaluated, t, y, rate);
    for (size_t i = 0; i < s->system->dimension; i++)
        if (!isfinite(rate[i]))
            return GSL_FAILURE; /* GSL tries a shorter step */
    return GSL_SUCCESS;
}

/* By forward differences, which is enough for the Newton iteration of msbdf. It does not use the
 * derivative by time. */
static int evaluate_jacobian(double t, const double y[], double *jacobian, double by_t[], void *arg)
{
    const struct reference_stepper *s = arg;
    size_t n = s->system->dimension;
    double shifted[COMPONENTS_MAX], rate[COMPONENTS_MAX], other[COMPONENTS_MAX];
    memcpy(shifted, y, n * sizeof *y);
    reference_system_rate(s->system, s->evaluated, t, y, rate);
    for (size_t j = 0; j < n; j++) {
        double size = fmax(fabs(y[j]), AMPLITUDE_FLOOR * s->amplitude[j]);
        shifted[j] = y[j] + 1e-7 * (size > 0 ? size : 1);
        reference_system_rate(s->system, s->evaluated, t, shifted, other);
        for (size_t i = 0; i < n; i++)
            jacobian[i * n + j] = (other[i] - rate[i]) / (shifted[j] - y[j]);
        shifted[j] = y[j];
        by_t[j] = 0;
    }
    return GSL_SUCCESS;
}

/* The next step creates a driver, with the current scales. */
static void drop_driver(struct reference_stepper *s)
{
    if (s->driver != NULL)
        gsl_odeiv2_driver_free(s->driver);
    s->driver = NULL;
}

void reference_stepper_open(struct reference_stepper *s, const struct reference_system *system,
                            const struct reference_state *state, double end, double tolerance)
{
    reference_stepper_close(s);
    *s = (struct reference_stepper){
        .system = system,
        .state = *state,
        .history = {*state, *state},
        .evaluated = &s->state,
        .tolerance = tolerance,
        .step_max = (end - state->t) / (STEPS_PER_DIGIT * -log10(tolerance)),
        .end = end,
        .start = state->t,
        .checkpoint = state->t,
        .stall_checkpoint = state->t,
        .callbacks = {evaluate_rate, evaluate_jacobian, system->dimension, s}};
    s->step = s->step_max / 64;
}

void reference_stepper_close(struct reference_stepper *s)
{
    drop_driver(s);
    if (s->interpolator != NULL)
        gsl_odeiv2_step_free(s->interpolator);
    s->interpolator = NULL;
}

void reference_stepper_restart(struct reference_stepper *s)
{
    if (s->driver != NULL)
        gsl_odeiv2_driver_reset(s->driver);
}

/* Returns the solution of a linear equation that component i belongs to, or -1. */
static int find_linear_solution(const struct reference_system *system, size_t i)
{
    for (int v = 0; system->equation->is_linear && v < VECTOR_COUNT; v++)
        if (system->solution[v] != NO_COMPONENT && i - system->solution[v] < 2)
            return v;
    return -1;
}

/* The error is measured against |y| + h |y'|. Where terms may cancel, a component can be rounding
 * noise, so its tolerance has an absolute part. A solution without forcing keeps all its digits
 * however far it decays. */
static bool create_driver(struct reference_stepper *s)
{
    const struct reference_system *system = s->system;
    double scale[COMPONENTS_MAX], tolerance = s->tolerance * (s->is_stiff ? STIFF_LOOSENING : 1);
    for (size_t i = 0; i < system->dimension; i++) {
        int v = find_linear_solution(system, i);
        bool is_homogeneous = v >= 0 && (v != VECTOR_START || !system->equation->is_forced);
        scale[i] = fmax(is_homogeneous ? 0 : AMPLITUDE_FLOOR * s->amplitude[i], 1e-250);
        scale[i] = fmax(scale[i], s->stall_scale[i]);
    }
    s->driver = gsl_odeiv2_driver_alloc_scaled_new(
        &s->callbacks, s->is_stiff ? gsl_odeiv2_step_msbdf : gsl_odeiv2_step_rk8pd, s->step,
        tolerance, tolerance, 1, 1, scale);
    if (s->interpolator == NULL)
        s->interpolator = gsl_odeiv2_step_alloc(gsl_odeiv2_step_rk8pd, system->dimension);
    return s->driver != NULL && s->interpolator != NULL;
}

static void rescale_solution(struct reference_stepper *s, int v)
{
    size_t i = s->system->solution[v];
    double *y = s->state.y + i;
    int exponent;
    frexp(fmax(fabs(y[0]), fabs(y[1])), &exponent);
    bool is_forced = v == VECTOR_START && s->system->equation->is_forced;
    if (exponent < RESCALE_EXPONENT && (exponent > -RESCALE_EXPONENT || is_forced))
        return;
    s->state.exponent[v] += exponent;
    for (size_t k = 0; k < 2; k++) {
        y[k] = ldexp(y[k], -exponent);
        s->amplitude[i + k] = s->stall_scale[i + k] = 0;
    }
    drop_driver(s);
}

static void update_scales(struct reference_stepper *s)
{
    for (int v = 0; s->system->equation->is_linear && v < VECTOR_COUNT; v++)
        if (s->system->solution[v] != NO_COMPONENT)
            rescale_solution(s, v);
    for (size_t i = 0; i < s->system->dimension; i++) {
        if (!(fabs(s->state.y[i]) > 4 * s->amplitude[i]))
            continue;
        s->amplitude[i] = fabs(s->state.y[i]);
        drop_driver(s);
    }
}

/* A large negative diagonal entry of the Jacobian is a fast decay. A jump of the right-hand side
 * looks the same at one state, but there the step size is tiny. */
static void detect_stiffness(struct reference_stepper *s)
{
    size_t n = s->system->dimension;
    double jacobian[COMPONENTS_MAX * COMPONENTS_MAX], by_t[COMPONENTS_MAX];
    double last_step = s->state.t - s->history[1].t;
    evaluate_jacobian(s->state.t, s->state.y, jacobian, by_t, s);
    for (size_t i = 0; i < n; i++)
        s->is_stiff |= jacobian[i * n + i] * last_step < -STIFF_DECAY;
    if (s->is_stiff)
        drop_driver(s);
}

/* A component that is still zero, with a rate whose terms cancel, is rounding noise that no step
 * resolves. The rates at later times, and at the end of the interval, show how large it is about to
 * become. */
static void detect_stall(struct reference_stepper *s)
{
    struct reference_state ahead = s->state;
    bool is_stalled = s->state.t - s->stall_checkpoint < STALL * s->step_max;
    double scale[COMPONENTS_MAX] = {0}, rate[COMPONENTS_MAX];
    s->stall_checkpoint = s->state.t;
    ahead.to = s->end;
    for (int k = 0; is_stalled && k <= 16; k++) {
        double t = k > 0 ? ahead.t + k * s->step_max : fmin(s->state.to, ahead.t + s->step_max);
        reference_system_rate(s->system, &ahead, t, ahead.y, rate);
        for (size_t i = 0; i < s->system->dimension; i++)
            if (isfinite(rate[i]))
                scale[i] = fmax(scale[i], STALL * s->step_max * fabs(rate[i]));
    }
    for (int v = 0; v < VECTOR_COUNT; v++) { /* z follows z' */
        size_t z = s->system->solution[v];
        if (z != NO_COMPONENT)
            scale[z] = fmax(scale[z], STALL * s->step_max * scale[z + 1]);
    }
    for (size_t i = 0; i < s->system->dimension; i++) {
        if (scale[i] != s->stall_scale[i])
            drop_driver(s);
        s->stall_scale[i] = scale[i];
    }
}

/* By the recent progress, which may be slow for a while, or by the average of a longer run. */
static bool is_hopeless(struct reference_stepper *s)
{
    double remaining = (s->end - s->state.t) / REFERENCE_STEPS_MAX;
    double recent_step = (s->state.t - s->checkpoint) / PROGRESS_INTERVAL;
    double average_step = (s->state.t - s->start) / (double)s->steps;
    s->checkpoint = s->state.t;
    return remaining > HOPELESS * recent_step ||
           (s->steps >= SETTLED_STEPS && remaining > 2 * fmax(average_step, recent_step));
}

/* No step across a jump meets a relative tolerance of a component that is zero. An Euler step of a
 * few units in the last place of t crosses it. */
static const char *cross_jump(struct reference_stepper *s)
{
    struct reference_state *state = &s->state;
    double rate[COMPONENTS_MAX];
    *state = s->history[1];
    double t = fmin(state->t + 8 * DBL_EPSILON * fmax(fabs(state->t), s->step_max), state->to);
    if (evaluate_rate(t, state->y, rate, s) != GSL_SUCCESS)
        return "the right-hand side of the equation is not finite";
    for (size_t i = 0; i < s->system->dimension; i++)
        state->y[i] += (t - state->t) * rate[i];
    s->step = t - state->t;
    state->t = t;
    drop_driver(s);
    return NULL;
}

const char *reference_stepper_step(struct reference_stepper *s)
{
    struct reference_state *state = &s->state;
    s->steps++;
    if (s->steps > REFERENCE_STEPS_MAX || (s->steps % PROGRESS_INTERVAL == 0 && is_hopeless(s)))
        return "GSL needs too many steps; the equation may be discontinuous or singular, or the "
               "time span too long";
    if (!s->is_stiff && s->steps % STIFFNESS_INTERVAL == 0)
        detect_stiffness(s);
    if (s->steps % STIFFNESS_INTERVAL == 0)
        detect_stall(s);
    update_scales(s);
    if (s->driver == NULL && !create_driver(s))
        return "GSL is out of memory";
    s->history[0] = s->history[1];
    s->history[1] = *state;
    s->step = fmin(s->step, s->step_max);
    const gsl_odeiv2_driver *d = s->driver;
    int status = gsl_odeiv2_evolve_apply(d->e, d->c, d->s, &s->callbacks, &state->t, state->to,
                                         &s->step, state->y);
    return status == GSL_SUCCESS && state->t > s->history[1].t ? NULL : cross_jump(s);
}

/* An explicit step is unstable in a stiff system, whose short steps allow cubic Hermite
 * interpolation instead. */
static void interpolate_cubic(const struct reference_stepper *s, const struct reference_state *end,
                              double t, struct reference_state *out)
{
    double before[COMPONENTS_MAX], after[COMPONENTS_MAX], y[COMPONENTS_MAX];
    double h = end->t - out->t, x = (t - out->t) / h;
    size_t n = s->system->dimension;
    for (size_t i = 0; i < n; i++) {
        int v = find_linear_solution(s->system, i);
        y[i] = v < 0 ? end->y[i] : reference_scale(end->y[i], end->exponent[v] - out->exponent[v]);
    }
    reference_system_rate(s->system, out, out->t, out->y, before);
    reference_system_rate(s->system, out, end->t, y, after);
    for (size_t i = 0; i < n; i++) {
        double change = y[i] - out->y[i];
        out->y[i] +=
            x *
            (change + (1 - x) * ((1 - x) * (h * before[i] - change) - x * (h * after[i] - change)));
    }
}

/* A single step from the start of the step that holds t: shorter, so at least as accurate. */
struct reference_state reference_stepper_state_at(struct reference_stepper *s, double t)
{
    bool is_older = t < s->history[1].t;
    struct reference_state state = s->history[is_older ? 0 : 1];
    double error[COMPONENTS_MAX];
    if (!(t > state.t))
        return state;
    if (s->is_stiff) {
        interpolate_cubic(s, is_older ? &s->history[1] : &s->state, t, &state);
    } else {
        s->evaluated = &s->history[is_older ? 0 : 1];
        gsl_odeiv2_step_apply(s->interpolator, state.t, t - state.t, state.y, error, NULL, NULL,
                              &s->callbacks);
        s->evaluated = &s->state;
    }
    state.t = t;
    return state;
}
