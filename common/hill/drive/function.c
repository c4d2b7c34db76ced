/* See function.h. What y and y' are off by, and what evaluating rounds away, comes with each value.
 */
#include "common/hill/drive/function.h"

#include "common/base/arena.h"
#include <assert.h>
#include <float.h>
#include <math.h>
#include <string.h>

#define BATCH         64
#define TIME_ROUNDING (0.3 * DBL_EPSILON) /* relative */

struct inputs { /* of a batch, without the time */
    const double *low; /* what rounding has taken from the times; NULL: unknown */
    double value[Y_VARIABLES_MAX][BATCH], error[Y_VARIABLES_MAX][BATCH];
    double slope[Y_VARIABLES_MAX][BATCH]; /* of the function, by each of them */
    double noise[Y_VARIABLES_MAX][BATCH]; /* by the rounding of the time, where that matters */
};

/* A typical magnitude of the derivative in a segment. */
static double estimate_speed(const struct curve *c, const struct segment *s)
{
    double sum = 0;
    for (uint32_t k = 1; k < s->n; k++)
        sum += k * fabs(c->coef[s->at + k]);
    return 2 * sum / (s->t1 - s->t0);
}

/* Evaluates variable k at the times [from, to), which all lie in the segment f->hint. */
static void read_variable(const struct function *f, size_t k, const double *t, size_t from,
                          size_t to, struct inputs *in)
{
    enum { SIDE_BY_SIDE_MIN = 4 };
    const struct curve *c = &f->solution->curves[k];
    const struct segment *s = &c->segments[f->hint];
    const double speed = estimate_speed(c, s);
    const double covered = fmax(s->error, CURVE_ROUNDING * s->bound);
    double x[BATCH];
    for (size_t i = from; i < to; i++) {
        const double noise = speed * fabs(t[i]) * TIME_ROUNDING;
        const double low = noise > covered && in->low != NULL ? in->low[i] : 0;
        x[i] = ((t[i] - s->t0) - (s->t1 - t[i]) + 2 * low) / (s->t1 - s->t0);
        in->error[k][i] = s->error;
        in->noise[k][i] = noise > covered && in->low == NULL ? noise : 0;
        if (to - from < SIDE_BY_SIDE_MIN)
            in->value[k][i] = legendre_eval(c->coef + s->at, (int)s->n, x[i]);
    }
    if (to - from >= SIDE_BY_SIDE_MIN)
        legendre_eval_batch(c->coef + s->at, (int)s->n, to - from, x + from, in->value[k] + from);
}

/* The values of the variables that the function uses. */
static void read_solution(struct function *f, size_t n, const double *t, struct inputs *in)
{
    const struct y_solution *s = f->solution;
    for (size_t from = 0, to; from < n; from = to) {
        f->hint = curve_find(&s->curves[0], t[from], f->hint);
        const struct segment *here = &s->curves[0].segments[f->hint];
        for (to = from + 1; to < n && t[to] >= here->t0 && t[to] < here->t1;)
            to++;
        for (size_t k = 0; k < s->count; k++)
            if (term_uses(f->term, 1 + k))
                read_variable(f, k, t, from, to, in);
    }
}

/* The noise of value i by interval arithmetic, which also holds where a slope overflows, as that of
 * 1 / cosh(x) does. */
static double enclose_noise(const struct function *f, const double *const *in, size_t i)
{
    const double time_error = fabs(in[0][i]) * TIME_ROUNDING;
    double at[1 + Y_VARIABLES_MAX], noise;
    for (size_t k = 0; k <= Y_VARIABLES_MAX; k++)
        at[k] = in[k] != NULL ? in[k][i] : 0;
    const double value = term_value(f->term, at, time_error, &noise);
    return isfinite(noise) ? fmax(noise, DBL_EPSILON * fabs(value)) : DBL_EPSILON * fabs(value);
}

/* low may be NULL. */
static int eval_batch(struct function *f, size_t n, const double *t, const double *low,
                      double *value, double *error, double *noise, struct err *err)
{
    struct inputs inputs;
    inputs.low = low;
    double dt_w[BATCH];
    const double *in[1 + Y_VARIABLES_MAX] = {t};
    double *grad[1 + Y_VARIABLES_MAX] = {dt_w};
    size_t count = f->solution->curves[0].count > 0 ? f->solution->count : 0;
    if (count > 0)
        read_solution(f, n, t, &inputs);
    for (size_t k = 0; k < count; k++)
        if (term_uses(f->term, 1 + k)) {
            in[1 + k] = inputs.value[k];
            grad[1 + k] = inputs.slope[k];
        }
    term_linearise(f->term, n, in, value, grad, noise);
    for (size_t i = 0; i < n; i++) {
        if (!isfinite(value[i]))
            return err_set(err, ERR_JOB_REFUSED, "the function is not finite at t = %.9g", t[i]);
        if (low != NULL && f->corrects_time && isfinite(dt_w[i]))
            value[i] += dt_w[i] * low[i];
        noise[i] += fabs(dt_w[i] * t[i]) * TIME_ROUNDING;
        error[i] = 0;
        for (size_t k = 0; k < count; k++)
            if (grad[1 + k] != NULL) {
                error[i] += fabs(inputs.slope[k][i]) * inputs.error[k][i];
                noise[i] += fabs(inputs.slope[k][i]) * inputs.noise[k][i];
            }
        if (!isfinite(noise[i]))
            noise[i] = enclose_noise(f, in, i);
        if (!isfinite(error[i]))
            error[i] = DBL_EPSILON * fabs(value[i]);
    }
    return 0;
}

int function_eval(void *arg, size_t n, const double *t, double *value, double *error, double *noise,
                  struct err *err)
{
    for (size_t at = 0; at < n; at += BATCH) {
        cancel_poll();
        size_t m = n - at < BATCH ? n - at : BATCH;
        if (eval_batch(arg, m, t + at, NULL, value + at, error + at, noise + at, err) != 0)
            return -1;
    }
    return 0;
}

int function_eval_exact(void *arg, size_t n, const double *t, const double *low, double *value,
                        double *error, double *noise, struct err *err)
{
    static_assert(GAUSS_MAX <= BATCH, "the nodes of a segment are one batch");
    cancel_poll();
    return eval_batch(arg, n, t, low, value, error, noise, err);
}

void function_fini(struct function *f)
{
    term_destroy(f->term);
    f->term = NULL;
}
