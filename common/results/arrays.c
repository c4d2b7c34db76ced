/* See arrays.h. */
#include "common/results/arrays.h"

#include "common/results/point_status.h"
#include <math.h>
#include <string.h>

void arrays_init(struct arrays *a, const struct job *job, size_t points, bool errors)
{
    *a = (struct arrays){.status = mem_alloc(points, 1)};
    for (size_t k = 0; k < job->output_count; k++) {
        size_t values = points * job_output_values(job, k);
        a->value[k] = mem_alloc(values, sizeof *a->value[k]);
        a->error[k] = errors ? mem_alloc(values, sizeof *a->error[k]) : NULL;
    }
}

void arrays_fini(struct arrays *a)
{
    for (size_t k = 0; k < JOB_OUTPUTS_MAX; k++) {
        mem_free(a->value[k]);
        mem_free(a->error[k]);
    }
    mem_free(a->status);
    *a = (struct arrays){0};
}

size_t arrays_count_batch(const struct job *job)
{
    enum { BYTES = 16 << 20, POINTS_MAX = 4096 };
    const size_t fitting = 1 + BYTES / job_point_bytes(job);
    return fitting < POINTS_MAX ? fitting : POINTS_MAX;
}

struct arrays arrays_borrow(const struct job *job, double *const *values, float *const *errors,
                            uint8_t *status)
{
    struct arrays a = {.status = status};
    memcpy(a.value, values, job->output_count * sizeof *values);
    if (errors)
        memcpy(a.error, errors, job->output_count * sizeof *errors);
    return a;
}

void arrays_withhold_errors(struct arrays *a, const struct job *job, size_t count)
{
    for (size_t k = 0; job->has_local_control && k < job->output_count; k++) {
        const size_t length = a->error[k] != NULL ? count * job_output_values(job, k) : 0;
        for (size_t i = 0; i < length; i++)
            a->error[k][i] = NAN;
        a->error[k] = NULL;
    }
}

struct arrays arrays_from(const struct arrays *a, const struct job *job, size_t point)
{
    struct arrays b = {.status = a->status + point};
    for (size_t k = 0; k < job->output_count; k++) {
        size_t before = point * job_output_values(job, k);
        b.value[k] = a->value[k] + before;
        b.error[k] = a->error[k] ? a->error[k] + before : NULL;
    }
    return b;
}

void arrays_copy(const struct job *job, const struct arrays *from, size_t first, size_t count,
                 const struct arrays *to, size_t at)
{
    for (size_t k = 0; k < job->output_count; k++) {
        size_t n = job_output_values(job, k);
        memcpy(to->value[k] + at * n, from->value[k] + first * n, count * n * sizeof(double));
        if (to->error[k])
            memcpy(to->error[k] + at * n, from->error[k] + first * n, count * n * sizeof(float));
    }
    memcpy(to->status + at, from->status + first, count);
}

void arrays_scatter(const struct job *job, const struct arrays *from, size_t count,
                    const size_t *place, const struct arrays *to)
{
    for (size_t k = 0; k < job->output_count; k++) {
        size_t n = job_output_values(job, k);
        for (size_t i = 0; i < count; i++)
            memcpy(to->value[k] + place[i] * n, from->value[k] + i * n, n * sizeof(double));
        for (size_t i = 0; to->error[k] && i < count; i++)
            memcpy(to->error[k] + place[i] * n, from->error[k] + i * n, n * sizeof(float));
    }
    for (size_t i = 0; i < count; i++)
        to->status[place[i]] = from->status[i];
}

void arrays_fail(const struct arrays *a, const struct job *job, size_t count)
{
    for (size_t k = 0; k < job->output_count; k++)
        for (size_t i = 0; i < count * job_output_values(job, k); i++) {
            a->value[k][i] = (double)NAN;
            if (a->error[k])
                a->error[k][i] = NAN;
        }
    memset(a->status, POINT_FAILED, count);
}
