#ifndef CLIENT_RESULTS_FOLDER_DOWNLOAD_H
#define CLIENT_RESULTS_FOLDER_DOWNLOAD_H

#include "client/results/source.h"

/* Copies the result files of a broker's job into a folder. No existing file is overwritten. */

/* Refuses a folder that has a file with the name of one of the job's. */
[[nodiscard]] int folder_download_check(const struct job *job, const char *folder, struct err *err);

/* Downloads a finished job, and creates the folder if necessary. The files get their names only
 * when all have arrived and match their checksums, so an interrupted download can be repeated. */
[[nodiscard]] int folder_download_run(struct source *source, const char *folder, struct err *err);

#endif
