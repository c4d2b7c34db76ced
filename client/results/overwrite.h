#ifndef CLIENT_RESULTS_OVERWRITE_H
#define CLIENT_RESULTS_OVERWRITE_H

#include "common/base/err.h"

/* Keeps a command from writing its output over a file that cannot be written again: the job that it
 * reads, a data file of that job, or a stored file in any folder of results. */

/* `target` is the file to be written, and `source` is the command's first argument. ERR_USAGE if
 * the target is such a file. */
int overwrite_check(const char *target, const char *source, struct err *err);

#endif
