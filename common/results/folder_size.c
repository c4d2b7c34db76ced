/* See folder_size.h. */
#include "common/results/folder_size.h"

#include "common/base/npy.h"
#include "common/job/parameter_table.h"

double folder_size_results(const struct job *job)
{
    enum { STATUS = 1 };
    double files = (double)job->output_count * (job->errors ? 2 : 1) + STATUS;
    double bytes = (double)job_points(job) * (double)job_point_bytes(job) + files * NPY_HEAD_BYTES;
    if (job->points)
        bytes += NPY_HEAD_BYTES + (double)parameter_table_bytes(job);
    for (size_t i = job->points ? 1 : 0; i < job->axis_count; i++)
        bytes += NPY_HEAD_BYTES + sizeof(double) * (double)job->axis[i].values.count;
    if (job->has_series)
        bytes += NPY_HEAD_BYTES + sizeof(double) * (double)job_times_count(job);
    return bytes;
}
