#ifndef COMMON_JOB_INFINITE_ERROR_H
#define COMMON_JOB_INFINITE_ERROR_H

#include "common/job/job.h"

/* Why a stored error may be infinite. The solver records no reason, so the causes are those that
 * the form of the job allows. Pure. */

/* Appends a phrase such as "possible causes: A, or B". `outputs` has a bit for each output with an
 * infinite error; 0 stands for the solution itself. */
void infinite_error_explain(const struct job *job, uint64_t outputs, struct buf *out);

#endif
