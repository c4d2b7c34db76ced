/* See fields.h. */
#include "common/hill/outputs/fields.h"

#include "common/results/reason.h"
#include <math.h>
#include <stdio.h>
#include <string.h>

#define TOGETHER 8 /* values of a series: a cache line of each point */

struct fields {
    const struct outputs *outputs;
    const struct output_kernel *kernel;
    struct variable_values *observable; /* the inputs of an evaluator */
    double value[TOGETHER][STRIP]; /* of a series, on their way to its points */
    float error[TOGETHER][STRIP];
    size_t place[STRIP];   /* of the points at hand in the target, if they need put_series */
    uint8_t status[STRIP]; /* of those points, if the target is strided */
    bool has_series;
    char reason[FIELDS_REASON_BYTES];
};

struct fields *fields_create(const struct outputs *o, enum isa isa)
{
    struct fields *f = mem_alloc(1, sizeof *f);
    f->outputs = o;
    f->kernel = output_kernel_for(isa);
    f->observable = mem_alloc(o->demand_count + 1, sizeof *f->observable);
    for (size_t k = 0; k < o->count; k++)
        f->has_series |= o->output[k].values > 1;
    return f;
}

void fields_destroy(struct fields *f)
{
    if (f == NULL)
        return;
    mem_free(f->observable);
    mem_free(f);
}

void fields_begin(struct fields *f)
{
    f->reason[0] = '\0';
}

const char *fields_reason(const struct fields *f)
{
    return f->reason;
}

/* An error is stored as a float that is not smaller; the least float is 2^-149. */
static float round_up(double error)
{
    return (float)(error * (1 + 0x1p-23) + (error > 0 ? 0x1p-149 : 0));
}

/* A number that is not finite has all bits of its exponent set. */
static int all_finite(const double *x, size_t n)
{
    uint64_t any = 0;
    for (size_t i = 0; i < n; i++) {
        uint64_t bits;
        memcpy(&bits, &x[i], sizeof bits);
        any |= ((bits >> 52 & 0x7ff) + 1) >> 11;
    }
    return any == 0;
}

/* One value of an output, for all points of a strip. */
struct column {
    size_t output, value;
    double *field;
    float *error; /* NULL: nobody wants them */
};

/* The numbers that the column's expression is made of. */
static const size_t *column_quantities(const struct fields *f, const struct column *c)
{
    const struct output *o = &f->outputs->output[c->output];
    return o->quantity + c->value * o->quantity_count;
}

static void run_evaluator(struct fields *f, const struct column *c, const struct points *p,
                          double *error)
{
    const struct outputs *all = f->outputs;
    const struct output *o = &all->output[c->output];
    const struct variable_values axes[] = {[HILL_Q] = {p->q, NULL, 1}, [HILL_A] = {p->a, NULL, 1}};
    const struct evaluator_inputs in = {.time.value = &all->times[c->value],
                                        .parameter = axes,
                                        .observable = f->observable};
    for (size_t i = 0; i < o->quantity_count; i++) {
        const size_t at = column_quantities(f, c)[i] * p->stride;
        f->observable[o->observable[i]] = (struct variable_values){p->value + at, p->error + at, 1};
    }
    evaluator_run(o->evaluator, &in, p->count, &c->field, &error);
}

static void mark_unbounded(const struct points *p, const double *error, uint8_t *status)
{
    if (all_finite(error, p->count))
        return;
    for (size_t i = 0; i < p->count; i++)
        if (isinf(error[i]) && status[i] == POINT_DONE)
            status[i] = POINT_LIMITED;
}

/* Returns whether all values are finite. Points with an infinite error become limited. */
static int evaluate(struct fields *f, const struct column *c, const struct points *points,
                    uint8_t *status)
{
    const struct output *o = &f->outputs->output[c->output];
    size_t n = points->count;
    double error[STRIP];
    const struct shift *shift = &o->shift;
    if (shift->sign != 0) { /* like 1 + z(T), which most are */
        size_t quantity = column_quantities(f, c)[0], at = quantity * points->stride;
        if (f->outputs->quantity[quantity].kind != QUANTITY_VALUE)
            mark_unbounded(points, points->error + at, status);
        return f->kernel->deliver(points->value + at, points->error + at, shift->sign,
                                  shift->constant, n, c->field, c->error);
    }
    run_evaluator(f, c, points, error);
    mark_unbounded(points, error, status);
    for (size_t p = 0; c->error != NULL && p < n; p++)
        c->error[p] = round_up(error[p]);
    return all_finite(c->field, n);
}

/* Why point i is not a number in output k; "" when it is one. */
static void find_fault(const struct fields *f, const struct points *p, size_t k, size_t i,
                       double field, char *what, size_t size)
{
    what[0] = '\0';
    if (!isfinite(p->start[0][i]) || !isfinite(p->start[1][i]))
        snprintf(what, size, "an initial condition is not a finite number");
    else if (isnan(field) && p->fault != NULL && p->fault[i][0] != '\0')
        snprintf(what, size, "%s", p->fault[i]);
    else if (isnan(field))
        snprintf(what, size, "the output %.64s evaluates to NaN", f->outputs->output[k].name);
}

/* Whether a value of point i is no number because a reduction has none: there is no such time. */
static int is_absent(const struct fields *f, const struct points *p, const struct column *c,
                     size_t i)
{
    for (size_t j = 0; j < f->outputs->output[c->output].quantity_count; j++) {
        size_t q = column_quantities(f, c)[j];
        if (f->outputs->quantity[q].kind == QUANTITY_REDUCED &&
            isnan(p->value[q * p->stride + i]) && p->error[q * p->stride + i] == 0)
            return 1;
    }
    return 0;
}

static void blame(struct fields *f, const struct points *p, size_t i, const char *what)
{
    const double at[] = {p->q[i], p->a[i]};
    const char *const name[] = {f->outputs->parameter[1], f->outputs->parameter[0]};
    if (f->reason[0] != '\0')
        return;
    snprintf(f->reason, sizeof f->reason, "%.160s", what);
    for (int c = 0, named = 0; c < 2; c++)
        if (name[c][0] != '\0')
            reason_add_coordinate(f->reason, sizeof f->reason, named++ == 0, name[c], at[c]);
}

/* Statuses of the points as far as the column, in which not all is finite, decides them. */
static void check(struct fields *f, const struct column *c, const struct points *p, uint8_t *status)
{
    double *field = c->field;
    float *error = c->error;
    char what[FAULT_BYTES];
    for (size_t i = 0; i < p->count; i++) {
        if (isfinite(field[i]) && isfinite(p->start[0][i]) && isfinite(p->start[1][i]))
            continue;
        if (p->later != NULL && p->later[i])
            continue;
        if (isnan(field[i]) && is_absent(f, p, c, i)) {
            field[i] = NAN;
            if (error != NULL)
                error[i] = 0;
            continue;
        }
        find_fault(f, p, c->output, i, field[i], what, sizeof what);
        if (what[0] != '\0') {
            blame(f, p, i, what);
            field[i] = NAN;
            status[i] = POINT_FAILED;
        } else if (status[i] != POINT_FAILED) {
            status[i] = POINT_OVERFLOW;
        }
        if (error != NULL)
            error[i] = what[0] != '\0' ? NAN : INFINITY;
    }
}

/* Stores a series such as 1 + z directly. Returns false if put_series must look at its numbers. */
static bool put_shifted_series(const struct fields *f, size_t k, const struct points *p,
                               const struct target *to)
{
    const struct output *o = &f->outputs->output[k];
    if (o->shift.sign == 0 || o->values < TOGETHER)
        return false;
    const struct series_delivery delivery = {.points = p->count,
                                             .times = o->values,
                                             .value = p->value,
                                             .error = p->error,
                                             .stride = p->stride,
                                             .quantity = o->quantity,
                                             .sign = o->shift.sign,
                                             .constant = o->shift.constant,
                                             .place = f->place,
                                             .field = to->fields[k],
                                             .errors = to->errors != NULL ? to->errors[k] : NULL};
    return f->kernel->deliver_series(&delivery);
}

/* Columns of a series become stretches of its points. */
static void put_series(struct fields *f, size_t k, const struct points *p, int starts_finite,
                       const struct target *to, uint8_t *status)
{
    size_t values = f->outputs->output[k].values;
    if (starts_finite && put_shifted_series(f, k, p, to))
        return;
    for (size_t first = 0; first < values; first += TOGETHER) {
        size_t n = values - first < TOGETHER ? values - first : TOGETHER;
        for (size_t j = 0; j < n; j++) {
            struct column c = {k, first + j, f->value[j], to->errors != NULL ? f->error[j] : NULL};
            if (!evaluate(f, &c, p, status) || !starts_finite)
                check(f, &c, p, status);
        }
        for (size_t i = 0; i < p->count; i++)
            for (size_t j = 0; j < n; j++)
                to->fields[k][f->place[i] * values + first + j] = f->value[j][i];
        for (size_t i = 0; to->errors != NULL && i < p->count; i++)
            for (size_t j = 0; j < n; j++)
                to->errors[k][f->place[i] * values + first + j] = f->error[j][i];
    }
}

static void set_statuses(uint8_t *restrict status, const unsigned char *restrict limited, size_t n)
{
    for (size_t i = 0; i < n; i++)
        status[i] = (uint8_t)(POINT_DONE + (POINT_LIMITED - POINT_DONE) * limited[i]);
}

void fields_put(struct fields *f, const struct points *p, const struct target *to, size_t offset)
{
    const bool is_strided = !layout_has_adjacent(&to->layout, offset, p->count);
    const size_t first = layout_place(&to->layout, offset);
    uint8_t *status = is_strided ? f->status : to->status + first;
    int starts_finite = p->starts_finite ||
                        (all_finite(p->start[0], p->count) && all_finite(p->start[1], p->count));
    set_statuses(status, p->limited, p->count);
    for (size_t i = 0; (is_strided || f->has_series) && i < p->count; i++)
        f->place[i] = layout_place(&to->layout, offset + i);
    for (size_t k = 0; k < f->outputs->count; k++) {
        if (is_strided || f->outputs->output[k].values > 1) {
            put_series(f, k, p, starts_finite, to, status);
            continue;
        }
        struct column c = {k, 0, to->fields[k] + first,
                           to->errors != NULL ? to->errors[k] + first : NULL};
        if (!evaluate(f, &c, p, status) || !starts_finite)
            check(f, &c, p, status);
    }
    for (size_t i = 0; is_strided && i < p->count; i++)
        to->status[f->place[i]] = status[i];
}
