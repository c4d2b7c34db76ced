/* See parameter.h. */
#include "common/solver/method/parameter.h"

#include "common/base/buf.h"
#include "common/outputs/strip.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* 32 numbers follow that may be read. */
static double *copy_values(const double *v, size_t n)
{
    double *out = mem_alloc(n + LANES, sizeof *out);
    memcpy(out, v, n * sizeof *out);
    return out;
}

#define UNITS 4       /* roundings of an operation at most */
#define LEAST 0x1p-10 /* of the largest value: roundings are shares of no less */

static void fill_gaps(const struct parameter *p, double *taken, size_t count)
{
    for (size_t i = 0; i < count; i++)
        taken[i] = isfinite(taken[i]) ? taken[i] : p->other;
}

/* The values that the grid's become, and the largest share of one that is rounded away. */
static int take_axis(struct parameter *p, struct err *err)
{
    double *rounding = mem_alloc(p->count, sizeof *rounding), most = 0;
    const double *in[] = {p->axis};
    int rc = 0;
    p->taken = mem_alloc(p->count + LANES, sizeof *p->taken);
    expr_eval_grad(p->of, p->count, in, p->taken, NULL, rounding);
    for (size_t i = 0; i < p->count; i++) {
        int is_gap = !isfinite(p->taken[i]);
        p->has_gaps |= is_gap;
        p->other = is_gap ? p->other : p->taken[i];
        most = is_gap ? most : fmax(most, fabs(p->taken[i]));
        rounding[i] = is_gap ? 0 : rounding[i];
    }
    if (!isfinite(p->other))
        rc = err_set(err, ERR_JOB_REFUSED, "the coefficient of z is not finite at %s = %.9g",
                     p->name, p->axis[0]);
    fill_gaps(p, p->taken, p->count);
    for (size_t i = 0; rc == 0 && i < p->count; i++)
        if (rounding[i] > 0)
            p->error = fmax(p->error, rounding[i] / fmax(fabs(p->taken[i]), LEAST * most));
    if (rc != 0 && err != NULL)
        snprintf(err->path, sizeof err->path, "z.ddz");
    mem_free(rounding);
    return rc;
}

int parameter_init(struct parameter *p, const struct sweep_spec *spec, enum variable variable,
                   struct err *err)
{
    bool is_a = variable == VARIABLE_A;
    const struct sweep_label *label = is_a ? &spec->a_label : &spec->q_label;
    const char *name = is_a ? "a" : "q";
    const double *axis = is_a ? spec->a : spec->q;
    size_t count = is_a ? spec->a_count : spec->q_count, input = variable;
    *p = (struct parameter){.name = mem_strdup(label->name != NULL ? label->name : name),
                            .axis = copy_values(axis, count),
                            .count = count,
                            .other = (double)NAN};
    const struct formula_context context = {
        .input = &input, .input_count = 1, .bindings = spec->bindings};
    p->taken = p->axis;
    if (label->taken == NULL)
        return 0;
    if (formula_compile(label->taken, &context, &p->of, err) != 0)
        return -1;
    if (!label->is_range)
        return take_axis(p, err);
    p->other = axis[0];
    p->error = UNITS * 0x1p-53 * (double)expr_step_count(p->of);
    return 0;
}

void parameter_fini(struct parameter *p)
{
    if (p->taken != p->axis)
        mem_free(p->taken);
    mem_free(p->axis);
    mem_free(p->name);
    expr_destroy(p->of);
}

const double *parameter_take(const struct parameter *p, const double *value, size_t count,
                             double *room)
{
    if (p->of == NULL)
        return value;
    expr_eval_batch(p->of, count, &value, room);
    fill_gaps(p, room, count);
    return room;
}

int parameter_is_gap(const struct parameter *p, double value)
{
    const double *in[] = {&value};
    double taken = 0;
    if (p->of != NULL)
        expr_eval_batch(p->of, 1, in, &taken);
    return !isfinite(taken);
}
