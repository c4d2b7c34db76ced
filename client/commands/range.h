#ifndef CLIENT_COMMANDS_RANGE_H
#define CLIENT_COMMANDS_RANGE_H

#include "common/job/job.h"

/* "FROM:TO:COUNT", the value of --NAME, as values spaced like those of a job. Their count is `most`
 * at most. out->values is returned owned. ERR_USAGE with a hint otherwise. */
[[nodiscard]] int range_parse(const char *name, const char *text, long most, struct job_values *out,
                              struct err *err);

#endif
