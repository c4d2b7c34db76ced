/* See parameter.h. */
#include "common/hill/methods/problem/parameter.h"

#include "common/hill/outputs/strip.h"
#include <math.h>
#include <stdio.h>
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

/* `rounding` may be NULL. */
static void evaluate(const struct parameter *p, const double *value, size_t count, double *taken,
                     double *rounding)
{
    const struct variable_values either[] = {{value, NULL, 1}, {value, NULL, 1}};
    const struct evaluator_inputs in = {.parameter = either};
    if (rounding != NULL)
        evaluator_linearise(p->of, &in, count,
                            &(struct linearisation){.value = taken, .rounding = rounding});
    else
        evaluator_run(p->of, &in, count, &taken, NULL);
}

static void fill_gaps(const struct parameter *p, double *taken, size_t count)
{
    for (size_t i = 0; i < count; i++)
        taken[i] = isfinite(taken[i]) ? taken[i] : p->other;
}

/* The values that the grid's become, and the largest share of one that is rounded away. */
static int take_axis(struct parameter *p, struct err *err)
{
    double *rounding AUTO_FREE = mem_alloc(p->count, sizeof *rounding), most = 0;
    int rc = 0;
    p->taken = mem_alloc(p->count + LANES, sizeof *p->taken);
    evaluate(p, p->axis, p->count, p->taken, rounding);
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
        snprintf(err->path, sizeof err->path, "equations");
    return rc;
}

int parameter_init(struct parameter *p, const struct hill_slice *slice, int inner,
                   struct parameter_axis axis, struct err *err)
{
    struct expr_graph g = {0};
    const node_id root =
        hill_slice_bind(slice, slice->form->terms.coefficient[inner], &g, NODE_NONE);
    *p = (struct parameter){.name = mem_strdup(hill_slice_name(slice, inner)),
                            .axis = copy_values(axis.value, axis.count),
                            .count = axis.count,
                            .other = axis.is_range ? axis.value[0] : (double)NAN};
    p->taken = p->axis;
    if (root == NODE_NONE)
        return 0;
    p->of = evaluator_create_for_graph(&g, &root, 1);
    for (size_t n = 0; axis.is_range && n < g.count; n++)
        p->error += g.node[n].op < NODE_CONSTANT || g.node[n].rounding > 0 ? UNITS * 0x1p-53 : 0;
    expr_graph_fini(&g);
    return axis.is_range ? 0 : take_axis(p, err);
}

void parameter_fini(struct parameter *p)
{
    if (p->taken != p->axis)
        mem_free(p->taken);
    mem_free(p->axis);
    mem_free(p->name);
    evaluator_destroy(p->of);
}

const double *parameter_take(const struct parameter *p, const double *value, size_t count,
                             double *room)
{
    if (p->of == NULL)
        return value;
    evaluate(p, value, count, room, NULL);
    fill_gaps(p, room, count);
    return room;
}

int parameter_is_gap(const struct parameter *p, double value)
{
    double taken = 0;
    if (p->of != NULL)
        evaluate(p, &value, 1, &taken, NULL);
    return !isfinite(taken);
}
