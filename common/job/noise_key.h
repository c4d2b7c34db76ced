#ifndef COMMON_JOB_NOISE_KEY_H
#define COMMON_JOB_NOISE_KEY_H

#include "common/job/job.h"

/* The key "noise". This module checks its shape; common/model checks how
 * the equations and the outputs use the noise. */

/* Whether the job has paths: with white noise, random events or variates. */
bool job_has_noise(const struct job *job);

/* Whether it has random events or variates. It must have its model. */
bool job_has_draws(const struct job *job);

/* Whether it has "seed": "point", so that results depend on their place. It must have its model. */
bool job_has_seed_per_point(const struct job *job);

/* sample(F, n) is stored like a Poincaré section, which a job with noise cannot have. Returns the
 * name of the last dimension of such outputs. */
static inline const char *job_section_dimension(const struct job *job)
{
    return job_has_noise(job) ? "path" : "crossing";
}

/* ---- for the job module ---- */

struct job_reader;
struct json;
struct json_out;
struct noise_text;

/* Gives the job the defaults of the key, unless it has the key already. These include a tolerance,
 * so both functions are called before the key "tolerance" is read. */
void job_add_noise(struct job *job);
int job_read_noise(struct job_reader *r, const struct json *v);

/* These accept NULL. */
void job_format_noise(const struct noise_text *noise, struct json_out *out);
void job_describe_noise(const struct noise_text *noise, struct buf *out); /* as a line of text */
void job_noise_destroy(struct noise_text *noise);

#endif
