#ifndef COMMON_JOB_NOISE_KEY_H
#define COMMON_JOB_NOISE_KEY_H

#include "common/job/job.h"

/* The key "noise" of a job with "equations". This module checks its shape; common/model checks how
 * the equations and the outputs use the noise. */

bool job_has_noise(const struct job *job);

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

/* It also sets the default tolerance, so it is called before the key "tolerance" is read. */
int job_read_noise(struct job_reader *r, const struct json *v);

/* These accept NULL. */
void job_format_noise(const struct noise_text *noise, struct json_out *out);
void job_noise_destroy(struct noise_text *noise);

#endif
