#ifndef CLIENT_COMMANDS_STATUS_H
#define CLIENT_COMMANDS_STATUS_H

#include "client/results/run_view.h"
#include <stdio.h>

/* What `status` prints, for commands that have nothing else to show of a run. */

/* Prints the command that resumes the job, if there is one, on a line that can be copied. */
void status_print_resume(const struct run_status *status, FILE *out);

/* Returns the answer of --json that holds this status, which it takes. */
typedef cJSON *status_wrap_fn(cJSON *status);

/* Prints the status that the run's files give. */
[[nodiscard]] int status_print_stored(struct run_view *run, status_wrap_fn *wrap, struct err *err);

#endif
