#ifndef COMMON_JOB_IDLE_INPUTS_H
#define COMMON_JOB_IDLE_INPUTS_H

#include "common/job/internal.h"

/* Values that a job lists, but that cannot change its results. These functions refuse them as
 * ambiguous, once all keys have been read. */

/* An axis of several values that no key reads or names, directly or by way of "let". */
void idle_inputs_check_axes(struct job_reader *r, const struct json *root);

/* An unused column of "points" whose name differs only in case from a constant. */
void idle_inputs_check_columns(struct job_reader *r, const struct json *points);

#endif
