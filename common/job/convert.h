#ifndef COMMON_JOB_CONVERT_H
#define COMMON_JOB_CONVERT_H

#include "common/job/job.h"

/* The two forms of a job, "equations" and y/w/z, in terms of each other. A conversion keeps the
 * meaning, the order of the axes and the outputs, so the planner may solve either. */

/* Returns the model of a job of the y/w/z form, owned, or NULL if no model expresses it, as with
 * knots. Its first two states are z and z'. */
struct model *job_to_model(const struct job *job);

/* With a period, the drive of a job repeats. Returns whether the formulas of its model do too. */
bool job_repeats_formulas(const struct job *job, const struct model *m);

/* Returns an owned job of the y/w/z form if the model of `job` is Hill's equation and the Hill
 * methods compute its outputs; otherwise NULL, and *why_not is static text. Its tiles are those of
 * `job`, if that has any. */
struct job *job_to_hill(const struct job *job, const char **why_not);

#define NOT_HILL_OUTPUTS "those methods cannot compute this job's outputs or events"

/* As job_to_hill, with the only output mu, whatever outputs the job has. */
struct job *job_to_hill_chart(const struct job *job);

#endif
