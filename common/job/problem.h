#ifndef COMMON_JOB_PROBLEM_H
#define COMMON_JOB_PROBLEM_H

#include "common/job/job.h"

/* A job from its text (JSON) or its document, whichever it is. `folder` is that of a text's w.file;
 * NULL refuses w.file. *out is returned owned. */
int problem_read(const void *text, size_t len, const char *folder, struct job **out,
                 struct err *err);
/* The same with the wider limits of job_parse_plan. */
int problem_read_plan(const void *text, size_t len, const char *folder, struct job **out,
                      struct err *err);

#endif
