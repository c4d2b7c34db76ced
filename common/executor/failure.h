#ifndef COMMON_EXECUTOR_FAILURE_H
#define COMMON_EXECUTOR_FAILURE_H

#include "common/job/job.h"

/* Why a point fails: it is solved once more. `point` counts in the order of the result files. Text
 * is "" when it does not fail here. */
void failure_explain(const struct job *job, uint64_t point, char *text, size_t size);

#endif
