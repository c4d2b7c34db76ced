/* See job.h: the times of series, which may depend on axes like other numbers (numbers.c). */
#include "common/job/system.h"

#include "common/job/parameter_table.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A number of z.t that depends on axes. */
struct varying {
    struct expr *expr; /* of all axes */
    double *to;        /* what it is */
};

/* Where the number with that path belongs; NULL: it is none of z.t. */
static double *find_number(struct job_values *t, const char *path)
{
    size_t i;
    if (strcmp(path, "z.t") == 0) /* [0, it] */
        return &t->values[1];
    if (strcmp(path, "z.t.from") == 0)
        return &t->from;
    if (strcmp(path, "z.t.to") == 0)
        return &t->to;
    return sscanf(path, "z.t[%zu]", &i) == 1 ? &t->values[i] : NULL;
}

/* Compiles the numbers of z.t that depend on axes; their texts were read before. Returns how many
 * there are. */
static size_t list_varying(const struct job *job, struct job_values *t, struct varying *out)
{
    const char *axes[JOB_AXES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < job->axis_count; i++)
        axes[i] = job->axis[i].name;
    const struct expr_scope scope = {
        .variables = axes, .variable_count = job->axis_count, .names = job->names};
    for (size_t i = 0; i < job->number_count; i++) {
        double *to = find_number(t, job->numbers[i].path);
        if (to && expr_compile(job->numbers[i].text, &scope, &out[count].expr, NULL) == 0)
            out[count++].to = to;
    }
    return count;
}

static struct job_values copy_times(const struct job *job)
{
    struct job_values t = job->times;
    t.values = t.listed ? mem_alloc(t.count, sizeof *t.values) : NULL;
    if (t.listed)
        memcpy(t.values, job->times.values, t.count * sizeof *t.values);
    return t;
}

uint32_t job_times_axes(const struct job *job)
{
    struct varying *numbers = mem_alloc(job->number_count, sizeof *numbers);
    struct job_values t = copy_times(job);
    size_t count = list_varying(job, &t, numbers);
    uint32_t axes = 0;
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < job->axis_count; k++)
            axes |= (uint32_t)(expr_uses(numbers[i].expr, k) != 0) << k;
        expr_destroy(numbers[i].expr);
    }
    mem_free(numbers);
    mem_free(t.values);
    return axes;
}

unsigned job_times_shape(const struct job *job, uint64_t shape[JOB_AXES_MAX + 1])
{
    unsigned dimensions = job->time_axes ? (unsigned)job->axis_count : 0;
    for (size_t i = 0; i < dimensions; i++)
        shape[i] = job->time_axes >> i & 1 ? job->axis[i].values.count : 1;
    shape[dimensions] = job->times.count;
    return dimensions + 1;
}

size_t job_times_count(const struct job *job)
{
    uint64_t shape[JOB_AXES_MAX + 1], count = 1;
    for (unsigned i = job_times_shape(job, shape); i-- > 0;)
        count *= shape[i];
    return (size_t)count;
}

size_t job_times_find(const struct job *job, const size_t place[JOB_AXES_MAX])
{
    size_t at = 0;
    for (size_t i = 0; job->time_axes && i < job->axis_count; i++)
        if (job->time_axes >> i & 1)
            at = at * job->axis[i].values.count + place[i];
    return at * job->times.count;
}

void job_axes_write(const struct job *job, double *values[JOB_AXES_MAX])
{
    for (size_t i = 0; i < job->axis_count; i++) {
        values[i] = mem_alloc(job->axis[i].values.count, sizeof *values[i]);
        job_values_write(&job->axis[i].values, values[i]);
    }
}

/* Axes that do not matter have their first value. */
void job_times_point(const struct job *job, size_t slice, double *const *values, double *at)
{
    for (size_t i = job->axis_count; i-- > 0;) {
        size_t count = job->time_axes >> i & 1 ? job->axis[i].values.count : 1;
        at[i] = values[i][slice % count];
        slice /= count;
    }
}

void job_times_write(const struct job *job, double *out)
{
    job = parameter_table_base(job);
    if (job_has_equations(job)) {
        if (job->time_axes)
            job_system_times_write(job, out);
        else
            job_values_write(&job->times, out);
        return;
    }
    struct varying *numbers = mem_alloc(job->number_count, sizeof *numbers);
    double at[JOB_AXES_MAX], *values[JOB_AXES_MAX];
    struct job_values t = copy_times(job);
    size_t count = list_varying(job, &t, numbers), all = job_times_count(job) / t.count;
    job_axes_write(job, values);
    for (size_t slice = 0; slice < all; slice++, out += t.count) {
        job_times_point(job, slice, values, at);
        for (size_t i = 0; i < count; i++)
            *numbers[i].to = expr_eval(numbers[i].expr, at);
        job_values_write(&t, out);
    }
    for (size_t i = 0; i < job->axis_count; i++)
        mem_free(values[i]);
    for (size_t i = 0; i < count; i++)
        expr_destroy(numbers[i].expr);
    mem_free(numbers);
    mem_free(t.values);
}
