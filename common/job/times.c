/* See job.h: the times of series, which may depend on axes like other numbers (numbers.c). */
#include "common/job/system.h"

#include "common/job/parameter_table.h"
#include "common/job/search_keys.h"
#include <string.h>

unsigned job_times_shape(const struct job *job, uint64_t shape[JOB_AXES_MAX + 1])
{
    unsigned dimensions = job->time_axes ? (unsigned)job->axis_count : 0;
    for (size_t i = 0; i < dimensions; i++)
        shape[i] = job_times_use_axis(job, i) ? job->axis[i].values.count : 1;
    shape[dimensions] = job->times.count;
    return dimensions + 1;
}

size_t job_times_count(const struct job *job)
{
    size_t count = job->times.count;
    for (size_t i = 0; i < job->axis_count; i++)
        count *= job_times_use_axis(job, i) ? job->axis[i].values.count : 1;
    return count;
}

size_t job_times_find(const struct job *job, const size_t place[JOB_AXES_MAX])
{
    size_t at = 0;
    for (size_t i = 0; job->time_axes && i < job->axis_count; i++)
        if (job_times_use_axis(job, i))
            at = at * job->axis[i].values.count + place[i];
    return at * job->times.count;
}

void job_axes_write(const struct job *job, double **values)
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
        size_t count = job_times_use_axis(job, i) ? job->axis[i].values.count : 1;
        at[i] = values[i][slice % count];
        slice /= count;
    }
}

void job_times_write(const struct job *job, double *out)
{
    job = parameter_table_base(job);
    if (job_has_index_times(job))
        for (size_t k = 0; k < job->times.count; k++)
            out[k] = (double)k;
    else if (job->time_axes)
        job_system_times_write(job, out);
    else
        job_values_write(&job->times, out);
}
