#ifndef COMMON_JOB_SINGLE_RUNS_H
#define COMMON_JOB_SINGLE_RUNS_H

#include "common/job/job.h"

/* Decides whether the paths of a job with noise are single runs (model/noise.h). The canonical text
 * records that decision in its number of paths, so a stored job keeps its method. */

bool job_has_single_runs(const struct job *job);

/* Whether the job has noise, and the paths of one point fill the lanes. */
bool job_has_ensembles(const struct job *job);

/* Changes the method of a job with noise: single runs, or whole blocks of paths. */
void single_runs_set(const struct job *job, bool has_runs);

/* ---- for the job module ---- */

struct job_reader;
struct json;

/* Makes the decision, when all keys have been read. Refuses a job whose keys need single runs, if
 * it cannot have them. */
int single_runs_choose(struct job_reader *r, const struct json *root);

/* Refuses a job that has samples but states no seed, if some of its points are equal. */
void single_runs_check_repetitions(struct job_reader *r, const struct json *root);

#endif
