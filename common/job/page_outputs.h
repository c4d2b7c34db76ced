#ifndef COMMON_JOB_PAGE_OUTPUTS_H
#define COMMON_JOB_PAGE_OUTPUTS_H

#include "common/job/job.h"

/* The outputs that the web page can show: those without indices. */

/* Refuses a job that has no such output. */
int page_outputs_check(const struct job *job, struct err *err);

/* Appends the names of the other outputs, separated by commas. */
void page_outputs_list_omitted(const struct job *job, struct buf *out);

/* Appends the canonical text of the job without these. */
void page_outputs_format_job(const struct job *job, struct buf *out);

#endif
