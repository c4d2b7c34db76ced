#ifndef COMMON_SWEEP_FAILURE_H
#define COMMON_SWEEP_FAILURE_H

#include "common/job/job.h"

struct progress;

/* Why a point fails: it is solved once more. `point` counts in the order of the result files. Text
 * is "" when it does not fail here. `progress` may be NULL; it yields without advancing. */
void failure_explain(const struct job *job, uint64_t point, char *text, size_t size,
                     const struct progress *progress);

#endif
