/* See advance.h. Step size control is relative, so it does not depend on units, and a solution
 * keeps its digits however far it decays. Rounding noise in the rates takes the place of an
 * absolute tolerance. */
#include "common/solver/reference/model/advance.h"

#include "common/solver/reference/model/modes.h"
#include <float.h>
#include <gsl/gsl_errno.h>
#include <string.h>

enum {
    STEPS_MAX = 400000, /* apart from those that end at an output time or at a knot */
    STALLED_STEPS_MAX = 2000,
    ITERATIONS_MAX = 200,
    STIFFNESS_INTERVAL = 1024, /* steps between two tests for stiffness */
    EARLY_TEST_STEPS = 64,     /* see is_test_due */
    NOISE_DEPTH = 4,           /* equations through which rounding noise is followed */
    /* bsimp factors dense matrices, so a point of this size takes several seconds. It also crashes
     * if it cannot allocate them. */
    STIFF_DIMENSION_MAX = 500,
};

#define ORDER       8.0
#define NOISE_GAIN  128  /* so that pure noise, amplified by the stages, lets a step grow */
#define STIFF_DECAY 2    /* decay rate times step size at which rk8pd nears its stability limit */
#define SHORT_STEP  1e-4 /* of the longest step: noise may be what keeps a step so short */
/* The relative defect of the trapezoidal rule up to which a step resolves a guard. A cubic with
 * two extrema within the step has at least 1/6. */
#define DEFECT_MAX 0.03

void advance_init(struct advance *a, struct flow *f, double tolerance)
{
    const size_t n = f->hybrid->dimension;
    double *vectors = mem_alloc(6 * n + 1, sizeof *vectors);
    *a = (struct advance){.flow = f,
                          .tolerance = tolerance,
                          .trial = {.y = vectors, .error = vectors + n},
                          .estimate = vectors + 2 * n,
                          .noise = vectors + 3 * n,
                          .scratch = vectors + 4 * n};
    guard_values_init(&a->guards, f->hybrid->guard_count);
}

void advance_fini(struct advance *a)
{
    guard_values_fini(&a->guards);
    mem_free(a->trial.y);
}

bool advance_open(struct advance *a)
{
    const size_t n = a->flow->hybrid->dimension;
    const bool is_large = n > STIFF_DIMENSION_MAX;
    a->stepper = gsl_odeiv2_step_alloc(gsl_odeiv2_step_rk8pd, n);
    a->stiff_stepper = is_large ? NULL : gsl_odeiv2_step_alloc(gsl_odeiv2_step_bsimp, n);
    a->finder = gsl_root_fsolver_alloc(gsl_root_fsolver_brent);
    return a->stepper != NULL && (is_large || a->stiff_stepper != NULL) && a->finder != NULL;
}

void advance_close(struct advance *a)
{
    gsl_odeiv2_step_free(a->stepper);
    gsl_odeiv2_step_free(a->stiff_stepper);
    gsl_root_fsolver_free(a->finder);
}

/* The longest step depends on the tolerance, so that two tolerances never give the same steps. */
void advance_start(struct advance *a)
{
    a->step_max = a->flow->span * pow(a->tolerance, 1 / ORDER) / 2;
    a->step = a->step_max / 1024;
    a->steps = a->stalled_steps = 0;
    a->is_stiff = false;
}

/* ---- trial steps ---- */

static int evaluate_rates(double t, const double y[], double rate[], void *advance)
{
    const struct advance *a = advance;
    const struct flow_state at = {.t = t, .y = (double *)y};
    return flow_evaluate_rates(a->flow, &at, rate, NULL) ? GSL_SUCCESS : GSL_FAILURE;
}

/* Returns the derivatives of the current rates by component j, or by time if j is the dimension.
 * They are forward differences, which extrapolation tolerates. */
static const double *differentiate_rates(struct advance *a, size_t j)
{
    const struct flow *f = a->flow;
    const size_t n = f->hybrid->dimension;
    double *column = a->scratch, *at = a->scratch + n;
    memcpy(at, f->now.y, n * sizeof *at);
    at[n] = f->now.t;
    const double shift = 1e-7 * (j == n ? a->step : fabs(at[j]));
    const double before = at[j];
    at[j] += shift + 4 * DBL_EPSILON * fabs(before) + FLOW_UNDERFLOW;
    evaluate_rates(at[n], at, column, a);
    for (size_t i = 0; i < n; i++)
        column[i] = (column[i] - f->rate[i]) / (at[j] - before);
    return column;
}

/* bsimp asks for it only at the start of its step. */
static int evaluate_jacobian(double t, const double y[], double *by_y, double by_t[], void *advance)
{
    struct advance *a = advance;
    const size_t n = a->flow->hybrid->dimension;
    (void)t;
    (void)y;
    for (size_t j = 0; j < n; j++) {
        const double *column = differentiate_rates(a, j);
        for (size_t i = 0; i < n; i++)
            by_y[i * n + j] = column[i];
    }
    memcpy(by_t, differentiate_rates(a, n), n * sizeof *by_t);
    return GSL_SUCCESS;
}

/* A large system fails if it is stiff, and should not take long to do so. Its first tests therefore
 * come sooner, whenever the number of steps has doubled. */
static bool is_test_due(const struct advance *a)
{
    const size_t count = a->steps + 1;
    const bool is_power_of_two = (count & (count - 1)) == 0;
    return count % STIFFNESS_INTERVAL == 0 ||
           (a->stiff_stepper == NULL && count >= EARLY_TEST_STEPS && is_power_of_two);
}

/* Whether a fast decay limits the explicit steps so much that they could hardly finish. */
static bool detect_stiffness(struct advance *a)
{
    if (a->flow->span < a->step * STEPS_MAX / 8)
        return false;
    for (size_t j = 0; j < a->flow->hybrid->dimension; j++)
        if (differentiate_rates(a, j)[j] * a->step < -STIFF_DECAY)
            return true;
    return false;
}

/* A locked function such as sqrt(abs(x)) is undefined beyond its level. If a stage fails, the step
 * is therefore Euler's, which is accepted only if it is very short. So is the step from a
 * singular point, where the stages would amplify rounding errors at any step size. */
static void try_step(struct advance *a, double end)
{
    struct flow *f = a->flow;
    const size_t n = f->hybrid->dimension;
    const gsl_odeiv2_system system = {evaluate_rates, evaluate_jacobian, n, a};
    const double h = end - f->now.t;
    memcpy(a->trial.y, f->now.y, n * sizeof *f->now.y);
    const int status = gsl_odeiv2_step_apply(a->is_stiff ? a->stiff_stepper : a->stepper, f->now.t,
                                             h, a->trial.y, a->estimate, f->rate, NULL, &system);
    for (size_t i = 0; i < n; i++) {
        if (status != GSL_SUCCESS || a->is_singular) {
            a->trial.y[i] = f->now.y[i] + h * f->rate[i];
            a->estimate[i] = h <= flow_resolution(f) ? 0 : INFINITY;
        }
        a->trial.error[i] = fabs(a->estimate[i]) + DBL_EPSILON * fabs(a->trial.y[i]);
    }
    a->trial.t = end;
    a->trial.t_error = DBL_EPSILON * fabs(end);
}

/* Estimates how much rounding changes each component in the trial step. */
static void estimate_noise(struct advance *a)
{
    struct flow *f = a->flow;
    const size_t n = f->hybrid->dimension;
    const struct flow_state at = {f->now.t, f->now.t_error, f->now.y, a->noise};
    double *error = a->scratch + n;
    for (size_t i = 0; i < n; i++)
        a->noise[i] = DBL_EPSILON * fabs(at.y[i]);
    for (size_t depth = 1; depth <= NOISE_DEPTH && depth <= n; depth++) {
        flow_evaluate_rates(f, &at, a->scratch, error);
        for (size_t i = 0; i < n; i++)
            if (isfinite(error[i]))
                a->noise[i] = fmax(a->noise[i], (a->trial.t - at.t) * error[i] / (double)depth);
    }
}

static double compare_with_tolerance(const struct advance *a, bool allows_noise)
{
    const struct flow *f = a->flow;
    double worst = 0;
    for (size_t i = 0; i < f->hybrid->dimension; i++) {
        const double allowed = a->tolerance * (fabs(f->now.y[i]) + fabs(a->trial.y[i])) +
                               (allows_noise ? NOISE_GAIN * a->noise[i] : 0) + FLOW_UNDERFLOW;
        if (!isfinite(a->trial.error[i]))
            return INFINITY;
        worst = fmax(worst, fabs(a->estimate[i]) / allowed);
    }
    return worst;
}

/* Returns the error of the trial step as a multiple of what is allowed. */
static double measure_error(struct advance *a)
{
    const double ratio = compare_with_tolerance(a, false);
    if (ratio <= 1 && a->step > SHORT_STEP * a->step_max)
        return ratio;
    estimate_noise(a);
    return compare_with_tolerance(a, true);
}

/* Evaluates the guards after the trial step. They may vary much faster than the solution. */
static bool resolves_guards(struct advance *a)
{
    struct flow *f = a->flow;
    const struct guard_values *from = &f->guards, *to = &a->guards;
    const double h = a->trial.t - f->now.t;
    flow_evaluate_guards(f, &a->trial, to->value, to->error);
    for (size_t i = 0; h > flow_resolution(f) && i < f->hybrid->guard_count; i++) {
        const double defect = to->value[i] - from->value[i] - h * (from->rate[i] + to->rate[i]) / 2;
        const double noise = 8 * (to->error[i] + h * to->rate_error[i]) + FLOW_UNDERFLOW;
        if (fabs(defect) > DEFECT_MAX * h * (fabs(from->rate[i]) + fabs(to->rate[i])) + noise ||
            !isnan(from->value[i]) != !isnan(to->value[i]))
            return false;
    }
    return true;
}

/* ---- crossings and extrema ---- */

/* The search for the time at which an entry of the guards' array passes a level. */
struct search {
    struct advance *advance;
    size_t entry;
    double level, direction;
    double beyond; /* the earliest time that is known to follow the passage */
};

static double evaluate_excess(double t, void *search)
{
    struct search *s = search;
    struct advance *a = s->advance;
    try_step(a, t);
    flow_evaluate_guards(a->flow, &a->trial, a->guards.value, NULL);
    const double excess = s->direction * (a->guards.value[s->entry] - s->level);
    if (excess > 0)
        s->beyond = fmin(s->beyond, t);
    return excess > 0 ? fmin(excess, DBL_MAX) : fmax(fmin(excess, -DBL_MIN), -DBL_MAX);
}

/* Ends the trial step just after the passage. Returns whether that is an earlier instant. */
static bool cut_step(struct advance *a, size_t entry, double level, double direction)
{
    const double instant = flow_instant(a->flow), from = a->flow->now.t + instant, to = a->trial.t;
    struct search s = {a, entry, level, direction, to};
    gsl_function excess = {evaluate_excess, &s};
    gsl_root_fsolver *r = a->finder;
    int status = gsl_root_fsolver_set(r, &excess, from, to);
    for (int i = 0; status == GSL_SUCCESS && i < ITERATIONS_MAX; i++) {
        status = gsl_root_fsolver_iterate(r);
        if (r->x_upper - r->x_lower <= fmax(instant / 8, DBL_EPSILON * fabs(r->root)))
            break;
    }
    try_step(a, s.beyond);
    flow_evaluate_guards(a->flow, &a->trial, a->guards.value, a->guards.error);
    return s.beyond < to - instant;
}

/* Changes within the rounding noise are not located. */
static bool cut_at_guard(struct advance *a, size_t i)
{
    const struct flow *f = a->flow;
    const struct guard_values *end = &a->guards;
    const double heading = copysign(1, end->rate[i]);
    double level;
    if (heading * f->guards.rate[i] < 0 && fabs(end->rate[i]) > end->rate_error[i] &&
        cut_step(a, f->hybrid->guard_count + i, 0, heading))
        return true;
    const int direction = modes_find_exit(f, i, end->value[i], &level);
    const double noise = isfinite(end->error[i]) ? end->error[i] : 0;
    return direction != 0 && fabs(end->value[i] - level) > noise &&
           cut_step(a, i, level, direction);
}

/* Returns whether the trial step, cut at the first crossing or extremum, is still accurate. It may
 * now end on a pulse that its stages had missed. */
static bool cut_at_guards(struct advance *a)
{
    bool is_cut = false;
    for (size_t i = 0; i < a->flow->hybrid->guard_count; i++)
        is_cut |= cut_at_guard(a, i);
    return !is_cut || (measure_error(a) <= 1 && resolves_guards(a) && cut_at_guards(a));
}

/* ---- accepted steps ---- */

/* Leaves an acceptable trial step, or one that cannot be shortened. */
static void find_step(struct advance *a, double limit)
{
    const double t = a->flow->now.t, shortest = 2 * flow_instant(a->flow);
    for (;;) {
        a->step = fmax(a->step, shortest);
        try_step(a, fmin(t + a->step, limit));
        const double ratio = measure_error(a);
        const double factor = fmin(fmax(0.8 * pow(ratio + DBL_MIN, -1 / ORDER), 0.2), 2);
        if (ratio <= 1 && resolves_guards(a) && cut_at_guards(a)) {
            a->step = fmin(fmax(a->step, factor * (a->trial.t - t)), a->step_max);
            return;
        }
        if (a->step <= shortest)
            return;
        a->step = fmin(a->step, a->trial.t - t) * (ratio > 1 ? factor : 0.5);
    }
}

static void accept_step(struct advance *a)
{
    struct flow *f = a->flow;
    for (size_t i = 0; i < f->hybrid->dimension; i++) {
        const double change = fabs(a->trial.y[i] - f->now.y[i]);
        if (change > 0 || f->rate[i] != 0)
            f->now.error[i] +=
                a->trial.error[i] + a->tolerance * change + a->trial.t_error * fabs(f->rate[i]);
        f->now.y[i] = a->trial.y[i];
        f->amplitude[i] = fmax(f->amplitude[i], fabs(f->now.y[i]));
    }
    f->now.t = a->trial.t;
    f->now.t_error = a->trial.t_error;
    flow_evaluate_guards(f, &f->now, f->guards.value, f->guards.error);
}

const char *advance_step(struct advance *a, double limit)
{
    struct flow *f = a->flow;
    flow_rescale(f);
    a->is_singular = !flow_evaluate_rates(f, &f->now, f->rate, NULL);
    if (a->is_singular) {
        /* The singularity may be removable, as that of sin(t)/t is. That of x'/t - x/t^2 is
         * removable only along the solution. */
        const struct flow_state ahead = {.t = f->now.t + flow_instant(f), .y = a->scratch};
        for (size_t i = 0; i < f->hybrid->dimension; i++)
            ahead.y[i] = f->now.y[i] + (isfinite(f->rate[i]) ? flow_instant(f) * f->rate[i] : 0);
        if (!flow_evaluate_rates(f, &ahead, f->rate, NULL))
            return "the right-hand side of the equation is not finite";
        a->step = 0;
    }
    if (!a->is_stiff && is_test_due(a))
        a->is_stiff = detect_stiffness(a);
    if (a->is_stiff && a->stiff_stepper == NULL)
        return "the system is stiff, and GSL's implicit method is limited to 500 variables";
    limit = fmin(limit, f->knot);
    find_step(a, limit);
    a->steps += a->trial.t != limit;
    a->stalled_steps = a->trial.t - f->now.t <= 16 * flow_instant(f) ? a->stalled_steps + 1 : 0;
    if (a->steps > STEPS_MAX || a->stalled_steps > STALLED_STEPS_MAX)
        return "GSL needs too many steps; the equation may be stiff or singular, or the time span "
               "too long";
    accept_step(a);
    return NULL;
}
