#ifndef CLIENT_RESULTS_RUN_ABSENCES_H
#define CLIENT_RESULTS_RUN_ABSENCES_H

#include "client/results/run_record.h"

/* The machines of `run --on` that have no worker because of a fault. The broker knows nothing of a
 * machine that has never connected, so the run writes these faults to its record. */

/* Records the present fault of a machine. The code ERR_NONE means that it is connected again. */
void run_absences_record(int record_fd, const char *host, const struct err *fault, bool is_final);

/* Appends each absent machine to a list, as an entry of "lost" in the answer of `workers`. */
void run_absences_list(const struct run_record *record, cJSON *list);

#endif
