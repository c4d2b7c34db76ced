/* See function.h. What y and y' are off by, and what evaluating rounds away, comes with each value.
 */
#include "common/hill/drive/function.h"

#include "common/base/arena.h"
#include "common/base/search.h"
#include "common/model/hill_form/form.h"
#include <assert.h>
#include <float.h>
#include <math.h>
#include <string.h>

#define BATCH         64
#define TIME_ROUNDING (0.3 * DBL_EPSILON) /* relative */

struct inputs { /* of a batch, without the time */
    const double *low; /* what rounding has taken from the times; NULL: unknown */
    double value[HILL_BACKGROUND_MAX][BATCH], error[HILL_BACKGROUND_MAX][BATCH];
    double slope[HILL_BACKGROUND_MAX][BATCH]; /* of the function, by each of them */
    double noise[HILL_BACKGROUND_MAX][BATCH]; /* from rounding */
};

/* Evaluates variable k at the times [from, to), which all lie in the step. */
static void read_variable(const struct track *y, const struct track_step *step, size_t k,
                          const double *fraction, size_t from, size_t to, struct inputs *in)
{
    const double *coefficient = track_find_polynomials(y, step) + k * step->terms;
    const double time = fmax(fabs(step->start), fabs(step->end)) / (step->end - step->start);
    double size = 0, change = 0;
    for (size_t i = from; i < to; i++)
        in->value[k][i] = 0;
    for (size_t j = step->terms; j-- > 0;) {
        size += fabs(coefficient[j]);
        change += (double)j * fabs(coefficient[j]);
        for (size_t i = from; i < to; i++)
            in->value[k][i] = in->value[k][i] * fraction[i] + coefficient[j];
    }
    for (size_t i = from; i < to; i++) {
        in->error[k][i] = track_find_errors(y, step)[k];
        in->noise[k][i] = TIME_ROUNDING * (size + (in->low == NULL ? change * time : change));
    }
}

/* Evaluates the variables that the function uses. */
static void read_background(const struct function *f, size_t n, const double *t, struct inputs *in)
{
    const struct track *y = f->background;
    double fraction[BATCH];
    for (size_t from = 0, to = 0; from < n; from = to) {
        const struct track_step *step = track_find_step(
            y, SEARCH_FIRST(0, track_count_steps(y) - 1, i, track_find_step(y, i)->end <= t[from]));
        for (; to == from || (to < n && t[to] >= step->start && t[to] < step->end); to++)
            fraction[to] = ((t[to] - step->start) + (in->low != NULL ? in->low[to] : 0)) /
                           (step->end - step->start);
        for (size_t k = 0; k < y->states; k++)
            if (term_uses(f->term, 1 + k))
                read_variable(y, step, k, fraction, from, to, in);
    }
}

/* The noise of value i by interval arithmetic, which also holds where a slope overflows, as that of
 * 1 / cosh(x) does. */
static double enclose_noise(const struct function *f, const double *const *in, size_t i)
{
    const double time_error = fabs(in[0][i]) * TIME_ROUNDING;
    double at[1 + HILL_BACKGROUND_MAX], noise;
    for (size_t k = 0; k <= HILL_BACKGROUND_MAX; k++)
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
    const double *in[1 + HILL_BACKGROUND_MAX] = {t};
    double *grad[1 + HILL_BACKGROUND_MAX] = {dt_w};
    size_t count = f->background != NULL ? f->background->states : 0;
    if (count > 0)
        read_background(f, n, t, &inputs);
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
