/* See samples.h. */
#include "common/solver/course/samples.h"

#include "common/base/extremes.h"
#include "common/expr/enclosure.h"
#include "common/numeric/polynomial.h"
#include <math.h>
#include <string.h>

#define UNIT_ROUNDOFF 0x1p-53
#define ERROR_RISE    0x1p-4 /* of a stretch: no error grows from 0 to its bound in less time */

static void evaluate_series(const struct course_series *series, const double *time, double *value)
{
    double sum[TERMS] = {0};
    for (int k = series->terms; k-- > 0;)
        for (int i = 0; i < TERMS; i++)
            sum[i] = sum[i] * time[i] + series->c[k];
    memcpy(value, sum, sizeof sum);
}

void samples_take(struct samples *s, double from, double to)
{
    const struct stretch *stretch = s->stretch;
    if (s->from == from && s->to == to)
        return;
    s->from = from;
    s->to = to;
    for (int i = 0; i < TERMS; i++) {
        s->time[i] = 0.5 * (from + to) + 0.5 * (to - from) * s->chebyshev->x[i];
        s->value[FUNCTION_T][i] = (stretch->from + s->time[i]) * stretch->unit;
        s->value[FUNCTION_A][i] = s->a;
        s->value[FUNCTION_Q][i] = s->q;
    }
    evaluate_series(&stretch->z, s->time, s->value[FUNCTION_Z]);
    evaluate_series(&stretch->dz, s->time, s->value[FUNCTION_DZ]);
    evaluate_series(&stretch->w, s->time, s->value[FUNCTION_W]);
}

/* The error that an input with this slope and error causes. 0 times infinity is 0. */
static double inherit(double slope, double error)
{
    return find_greater(fabs(slope) * error, 0);
}

static double find_noise(const struct course_series *series, double length)
{
    return UNIT_ROUNDOFF * (fabs(series->c[0]) + fabs(series->c[1]) * length);
}

/* Returns the fraction of its error bound that z or z' can have at sample i. An initial value of 0
 * is exact, so the error grows linearly from there, and that of z quadratically from rest. */
static double find_error_share(const struct samples *s, const struct course_series *series, int i)
{
    if (!s->is_initial || series->c[0] != 0)
        return 1;
    const double share = find_lesser(s->time[i] / (ERROR_RISE * s->stretch->length), 1);
    return series == &s->stretch->z && series->c[1] == 0 ? share * share : share;
}

void samples_evaluate(const struct samples *s, const struct expr *e, struct sampled *f)
{
    const struct stretch *of = s->stretch;
    const double z_noise = find_noise(&of->z, of->length);
    const double dz_noise = find_noise(&of->dz, of->length);
    const double *in[FUNCTION_COUNT];
    double *grad[FUNCTION_COUNT], rounding[TERMS];
    for (int k = 0; k < FUNCTION_COUNT; k++) {
        in[k] = s->value[k];
        grad[k] = k != FUNCTION_A && k != FUNCTION_Q ? f->grad[k] : NULL;
    }
    expr_eval_grad(e, TERMS, in, f->value, grad, rounding);
    for (int i = 0; i < TERMS; i++) {
        const double by_z = f->grad[FUNCTION_Z][i] * find_error_share(s, &of->z, i);
        const double by_dz = f->grad[FUNCTION_DZ][i] * find_error_share(s, &of->dz, i);
        const double time_error = 2 * UNIT_ROUNDOFF * fabs(s->value[FUNCTION_T][i]);
        f->noise[i] = rounding[i] + inherit(f->grad[FUNCTION_T][i], time_error) +
                      inherit(by_z, z_noise) + inherit(by_dz, dz_noise);
        f->error[i] = f->noise[i] + inherit(by_z, of->z.error) + inherit(by_dz, of->dz.error) +
                      inherit(f->grad[FUNCTION_W][i], of->w.error);
    }
}

static double find_value(const struct course_series *series, double time)
{
    return series->terms > 0 ? polynomial_value(series->c, series->terms - 1, time) : 0;
}

double samples_evaluate_at(const struct samples *s, const struct expr *e, double time)
{
    const struct stretch *of = s->stretch;
    const double in[FUNCTION_COUNT] = {[FUNCTION_T] = (of->from + time) * of->unit,
                                       [FUNCTION_Z] = find_value(&of->z, time),
                                       [FUNCTION_DZ] = find_value(&of->dz, time),
                                       [FUNCTION_A] = s->a,
                                       [FUNCTION_Q] = s->q,
                                       [FUNCTION_W] = find_value(&of->w, time)};
    return expr_eval(e, in);
}

static double find_input_error(const struct samples *s, int input, int i)
{
    return input == FUNCTION_Z    ? s->stretch->z.error * find_error_share(s, &s->stretch->z, i)
           : input == FUNCTION_DZ ? s->stretch->dz.error * find_error_share(s, &s->stretch->dz, i)
           : input == FUNCTION_W  ? s->stretch->w.error
           : input == FUNCTION_T  ? 2 * UNIT_ROUNDOFF * fabs(s->value[FUNCTION_T][i])
                                  : 0;
}

void samples_enclose(const struct samples *s, const struct expr *e, double error[TERMS])
{
    const double *in[FUNCTION_COUNT], *in_error[FUNCTION_COUNT];
    double input_error[FUNCTION_COUNT][TERMS], value[TERMS];
    for (int k = 0; k < FUNCTION_COUNT; k++) {
        for (int i = 0; i < TERMS; i++)
            input_error[k][i] = find_input_error(s, k, i);
        in[k] = s->value[k];
        in_error[k] = input_error[k];
    }
    enclosure_evaluate(e, TERMS, in, in_error, value, error);
}

void samples_perturb(struct samples *s, const struct sampled *f, double multiple,
                     const double direction[TERMS])
{
    for (int k = 0; k < FUNCTION_COUNT; k++)
        for (int i = 0; i < TERMS && k != FUNCTION_A && k != FUNCTION_Q; i++)
            s->value[k][i] +=
                copysign(multiple * find_input_error(s, k, i), direction[i] * f->grad[k][i]);
    s->from = s->to = NAN; /* they are no longer those of an interval */
}
