#ifndef COMMON_RESULTS_POINT_FAILURE_H
#define COMMON_RESULTS_POINT_FAILURE_H

#include "common/job/job.h"
#include <stdint.h>

/* Why one point of a job could not be solved. */
struct point_failure {
    uint64_t point; /* its index in the result files */
    char reason[512];
};

/* Returns the index in the result files of the point that has `index` in its tile's C order. */
static inline uint64_t point_failure_locate(const struct job *job, uint32_t tile, size_t index)
{
    struct job_tile t = job_tile(job, tile);
    size_t width = t.column1 - t.column0;
    return (uint64_t)(t.row0 + index / width) * job_columns(job) + t.column0 + index % width;
}

#endif
