/* See input_errors.h. */
#include "common/hill/methods/problem/input_errors.h"

#include <float.h>
#include <math.h>

#define START_ROUNDING (4 * DBL_EPSILON) /* relative; the methods allow for this much */
#define DRIVE_ROUNDING 1e-10             /* relative; a larger error is not from rounding alone */

enum { CROSS_SAMPLES = 5 }; /* values of one axis at which all values of the other are tried */

/* ---- setup ---- */

/* Tries all values of one axis with one value of the other. */
static bool loses_digits(const struct start *start, size_t axis, const struct parameter *along,
                         double other)
{
    double constant[STRIP], value[2][STRIP], error[2][STRIP];
    const size_t total = start->uses[axis] ? along->count : 1;
    const double *in[] = {constant, constant};
    for (size_t i = 0; i < STRIP && i < total; i++)
        constant[i] = other;
    for (size_t first = 0; first < total; first += STRIP) {
        const size_t count = total - first < STRIP ? total - first : STRIP;
        in[axis] = along->axis + first;
        start_evaluate(start, count, in[HILL_Q], in[HILL_A], (double *[]){value[0], value[1]},
                       (double *[]){error[0], error[1]});
        for (size_t i = 0; i < 2 * count; i++)
            if (error[i % 2][i / 2] > START_ROUNDING * fabs(value[i % 2][i / 2]))
                return true;
    }
    return false;
}

bool input_errors_affect_start(const struct ivp *p)
{
    const struct parameter *const parameter[] = {[HILL_Q] = &p->q_parameter,
                                                 [HILL_A] = &p->a_parameter};
    for (size_t axis = 0; axis < 2; axis++) {
        const struct parameter *other = parameter[1 - axis];
        const size_t samples = p->start.uses[1 - axis] ? CROSS_SAMPLES : 1;
        for (size_t i = 0; i < samples; i++)
            if (loses_digits(&p->start, axis, parameter[axis],
                             other->axis[i * (other->count - 1) / (CROSS_SAMPLES - 1)]))
                return true;
    }
    return false;
}

/* Returns the largest mean relative error of the drive's curves. */
static double measure_drive_error(const struct drive *d)
{
    const struct curve *const curves[] = {&d->w, &d->u, &d->v, &d->damping};
    double largest = 0;
    for (size_t i = 0; i < sizeof curves / sizeof(struct curve *); i++) {
        double bound, error;
        drive_bounds(curves[i], d->t0, d->t1, 0, &bound, &error);
        if (error > 0)
            largest = fmax(largest, error / drive_mean(curves[i], d->t0, d->t1, 0));
    }
    return largest;
}

bool input_errors_may_dominate(const struct drive *d)
{
    return measure_drive_error(d) > DRIVE_ROUNDING;
}

/* ---- a strip ---- */

struct inputs {
    const struct ivp *ivp;
    struct strip *strip;
    double start_error[2][STRIP];
    double omega[STRIP];
    double damping; /* bound of its absolute value */
};

static double *errors_of(const struct strip *strip, size_t quantity)
{
    return strip->error + quantity * strip->stride;
}

/* A bound of |quantity| at point i. For a logarithm it is relative to the solution `of`. */
static double find_size(const struct strip *strip, size_t quantity, size_t of, bool is_log,
                        size_t i)
{
    const double value = strip->value[quantity * strip->stride + i];
    if (is_log)
        return exp(value - strip->value[of * strip->stride + i]);
    return fabs(value) + errors_of(strip, quantity)[i];
}

static double propagate_inputs(const struct inputs *in, size_t quantity, size_t i)
{
    const struct sensitivity *s = &in->ivp->outputs.sensitivity[quantity];
    double error = 0;
    for (int row = 0; s->has_start_error && row < 2; row++)
        if (in->start_error[row][i] > 0)
            error += in->start_error[row][i] *
                     find_size(in->strip, s->fundamental[row], quantity, s->is_log, i);
    if (s->time_error == 0)
        return error;
    double rate = find_size(in->strip, s->other_row, quantity, s->is_log, i);
    if (s->row == 1) /* z'' by the equation */
        rate = in->omega[i] * in->omega[i] * rate +
               in->damping * find_size(in->strip, quantity, quantity, false, i);
    return error + s->time_error * rate;
}

/* What the tolerance is relative to, as far as one quantity shows it. */
static double find_scale(const struct inputs *in, size_t quantity, int row, size_t i)
{
    return (row == 0 ? 1 : in->omega[i]) + fabs(in->strip->value[quantity * in->strip->stride + i]);
}

static void add_rounding(const struct inputs *in, size_t quantity)
{
    const struct sensitivity *s = &in->ivp->outputs.sensitivity[quantity];
    double *error = errors_of(in->strip, quantity);
    for (size_t i = 0; (s->has_start_error || s->time_error > 0) && i < in->strip->count; i++) {
        const double added = propagate_inputs(in, quantity, i);
        const double scale = s->is_log ? 1 : find_scale(in, quantity, s->row, i);
        if (isnan(added)) /* the point has failed, or the solution is 0 */
            continue;
        error[i] += !s->is_log ? added : added < 1 ? added / (1 - added) : INFINITY;
        in->strip->limited[i] |= added > in->ivp->tolerance * scale;
    }
}

static void mark_dominated(const struct inputs *in, size_t quantity)
{
    const struct outputs *o = &in->ivp->outputs;
    if (o->quantity[quantity].kind != QUANTITY_VALUE)
        return;
    const int row = o->probe[o->quantity[quantity].probe].row;
    for (size_t i = 0; i < in->strip->count; i++)
        in->strip->limited[i] |=
            errors_of(in->strip, quantity)[i] > find_scale(in, quantity, row, i);
}

static void mark_unknown(struct strip *strip, size_t quantity)
{
    for (size_t i = 0; i < strip->count; i++) {
        errors_of(strip, quantity)[i] = INFINITY;
        strip->limited[i] = 1;
    }
}

static void mark_after_lost_background(const struct ivp *p, struct strip *strip)
{
    const struct outputs *o = &p->outputs;
    const double lost = p->drive->background_lost;
    for (size_t j = 0; j < o->quantity_count; j++)
        if (o->quantity[j].probe != NO_PROBE &&
            o->record[o->probe[o->quantity[j].probe].record] > lost)
            mark_unknown(strip, j);
}

static void read_inputs(struct inputs *in, const double *a, const double *q)
{
    const struct ivp *p = in->ivp;
    double room[2][STRIP + LANES], unused;
    bool needs_omega = p->outputs.has_sensitivities;
    for (size_t k = 0; k < p->outputs.probe_count; k++)
        needs_omega |= p->outputs.probe[k].row != 0;
    const double *q_coefficient = parameter_take(&p->q_parameter, q, in->strip->count, room[0]);
    for (size_t i = 0; needs_omega && i < in->strip->count; i++)
        in->omega[i] = ivp_omega(p, in->strip->a[i], q_coefficient[i]);
    if (!p->outputs.has_sensitivities)
        return;
    drive_bounds(&p->drive->damping, p->from, p->last, 0, &in->damping, &unused);
    start_evaluate(&p->start, in->strip->count, q, a, (double *const[]){room[0], room[1]},
                   (double *const[]){in->start_error[0], in->start_error[1]});
}

void input_errors_add(const struct ivp *p, const double *a, const double *q, struct strip *strip)
{
    if (p->drive->background_lost < INFINITY)
        mark_after_lost_background(p, strip);
    if (!p->outputs.has_sensitivities && !p->has_inexact_drive)
        return;
    struct inputs in = {.ivp = p, .strip = strip};
    read_inputs(&in, a, q);
    for (size_t j = 0; j < p->outputs.quantity_count; j++) {
        if (p->outputs.has_sensitivities)
            add_rounding(&in, j);
        if (p->has_inexact_drive)
            mark_dominated(&in, j);
    }
}
