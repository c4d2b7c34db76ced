#ifndef CLIENT_RESULTS_JOB_OUTLINE_H
#define CLIENT_RESULTS_JOB_OUTLINE_H

#include "common/job/job.h"
#include "common/protocol/message/message.h"

/* Reading a job builds its model, which can take many seconds. To count and draw its results, the
 * job's *outline* suffices: its name, the names and lengths of its axes, and its outputs.
 *
 * An outline is read as a struct job that has nothing else. It is destroyed like any job, but
 * cannot be solved, formatted or encoded. */

/* Returns the outline of a job, owned. */
cJSON *job_outline_format(const struct job *job);

/* Returns the job of an outline, owned, or NULL if the outline is invalid. Its axes have no values
 * yet. */
struct job *job_outline_parse(const cJSON *outline);

/* Reads the values of the axes from a folder of the job's results. */
[[nodiscard]] int job_outline_load_axes(struct job *job, const char *folder, struct err *err);

#endif
