#ifndef CLIENT_RESULTS_OVERWRITE_H
#define CLIENT_RESULTS_OVERWRITE_H

#include "common/job/job.h"

/* Protects the inputs of a job (common/job/inputs.h) from the output of a command. The output must
 * replace neither an input nor a stored file in any folder of results, and it must be no more
 * readable than the inputs. */

/* Restricts the umask, for files that this process and its children create in the folder. */
void overwrite_restrict_umask(const struct job *job, const char *folder);

/* Prepares for writing `target`, which may be "-": restricts the umask, and fails with ERR_USAGE if
 * that file must not be replaced. `source` is the argument that has named the job. */
[[nodiscard]] int overwrite_prepare(const struct job *job, const char *source, const char *target,
                                    struct err *err);

#endif
