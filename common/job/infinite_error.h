#ifndef COMMON_JOB_INFINITE_ERROR_H
#define COMMON_JOB_INFINITE_ERROR_H

#include "common/job/job.h"

/* Why a stored error may be infinite. The solver records no reason, so the causes are those that
 * the form of the job allows. Pure. */

/* Appends "possible cause: A", or "the cause is unknown; possible causes: A, or B". `outputs` lists
 * the indices of the outputs with an infinite error; an empty list stands for the solution. */
void infinite_error_explain(const struct job *job, const size_t *outputs, size_t count,
                            struct buf *out);

#endif
