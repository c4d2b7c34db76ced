#ifndef COMMON_RESULTS_FOLDER_SIZE_H
#define COMMON_RESULTS_FOLDER_SIZE_H

#include "common/job/job.h"

/* Returns the bytes of a job's result files, without the small ones. Files have their
 * full size from the start. */
double folder_size_results(const struct job *job);

#endif
