#ifndef COMMON_RESULTS_POINT_FAILURE_H
#define COMMON_RESULTS_POINT_FAILURE_H

#include "common/job/job.h"
#include <stdint.h>
#include <string.h>

/* Why one point of a job could not be solved. */
struct point_failure {
    uint64_t point; /* its index in the result files */
    char reason[512];
};

/* The start of the reason for a point that the broker gave up because its workers were lost. Such
 * reasons are stored, so the text must not change. */
#define POINT_FAILURE_ABANDONED "workers crashed or hung"

/* Whether a point that failed for this reason may succeed when it is tried again. */
static inline bool point_failure_is_abandoned(const char *reason)
{
    return strncmp(reason, POINT_FAILURE_ABANDONED, strlen(POINT_FAILURE_ABANDONED)) == 0;
}

/* Returns the index in the result files of the point that has `index` in its tile's C order. */
static inline uint64_t point_failure_locate(const struct job *job, uint32_t tile, size_t index)
{
    struct job_tile t = job_tile(job, tile);
    size_t width = t.column1 - t.column0;
    return (uint64_t)(t.row0 + index / width) * job_columns(job) + t.column0 + index % width;
}

#endif
