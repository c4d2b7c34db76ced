#ifndef COMMON_RESULTS_POINT_FAILURE_H
#define COMMON_RESULTS_POINT_FAILURE_H

#include <stdint.h>

/* Why one point of a job could not be solved. */
struct point_failure {
    uint64_t point; /* its index in the result files */
    char reason[512];
};

#endif
