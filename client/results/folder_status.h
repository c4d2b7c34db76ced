#ifndef CLIENT_RESULTS_FOLDER_STATUS_H
#define CLIENT_RESULTS_FOLDER_STATUS_H

#include "client/connection/status.h"

/* Reads the progress of the job in a folder of results, without a broker. An unfinished job that no
 * `run` is solving counts as paused. Unless `json` is NULL, appends the status object with the keys
 * that a broker would give. */
int folder_status_read(const char *folder, struct job_status *out, struct buf *json,
                       struct err *err);

#endif
