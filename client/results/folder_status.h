#ifndef CLIENT_RESULTS_FOLDER_STATUS_H
#define CLIENT_RESULTS_FOLDER_STATUS_H

#include "common/job/job.h"
#include "common/protocol/message/message.h"

/* The progress of the job in a folder of results, read without a broker, as a status object with
 * the keys that a broker would give. An unfinished job counts as paused unless its folder is
 * locked. */

/* *out is returned owned. */
[[nodiscard]] int folder_status_read(const char *folder, cJSON **out, struct err *err);

/* The same without a model, from the job's outline (job_outline.h), and so without the reason for a
 * failed point. Files that do not exist yet count as no progress. Returns the status, owned. */
cJSON *folder_status_read_outlined(const char *folder, const struct job *outline);

#endif
