#ifndef CLIENT_RESULTS_RUN_LABELS_H
#define CLIENT_RESULTS_RUN_LABELS_H

#include "common/base/err.h"
#include "common/job/job.h"
#include <stdbool.h>

/* The file of labels (common/job/point_labels.h) in the folder of a run. */

/* Whether the folder's manifest shows that hillsweep wrote the file, and that it is unchanged. */
bool run_labels_are_ours(const char *folder);

/* Writes the job's labels, if it has any, and records the file in the manifest. It replaces earlier
 * labels, but fails instead of replacing a file that the user has written or edited. */
[[nodiscard]] int run_labels_store(const char *folder, const struct job *job, struct err *err);

#endif
