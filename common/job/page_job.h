#ifndef COMMON_JOB_PAGE_JOB_H
#define COMMON_JOB_PAGE_JOB_H

#include "common/job/job.h"

/* A job for the web page of `explore`, which reads no files and shows no indexed outputs. */

#define PAGE_JOB_ROWS_MAX 1000 /* of "points"; each is an entry of a menu */

/* Refuses a job that the page cannot show. */
[[nodiscard]] int page_job_check(const struct job *job, struct err *err);

/* Appends the names of the indexed outputs, separated by commas. */
void page_job_list_omitted(const struct job *job, struct buf *out);

/* Appends the canonical text without these outputs, in which "points" has its labels and its
 * columns as lists. The page solves this text. The job must have passed page_job_check. */
void page_job_format_plain(const struct job *job, struct buf *out);

/* Appends the text from which the job was read, with its format, and with the contents of its files
 * in place of their names. The page shows this text. */
void page_job_format_written(const struct job *job, const char *text, struct buf *out);

#endif
