#ifndef CLIENT_RESULTS_STORED_FAILURE_H
#define CLIENT_RESULTS_STORED_FAILURE_H

#include "common/results/point_failure.h"

/* The reason for the first failed point of a run, which its broker has stored in the folder. */

/* Returns false if the record is missing, unreadable or damaged. */
bool stored_failure_read(const char *folder, struct point_failure *out);

/* Writes why this point has failed, or "". Only if the folder lacks its reason, the point is solved
 * again, which takes as long as it did in the run. A table of points must be loaded. */
void stored_failure_explain(const char *folder, const struct job *job, uint64_t point, char *text,
                            size_t size);

#endif
