#ifndef CLIENT_RESULTS_RUN_START_H
#define CLIENT_RESULTS_RUN_START_H

#include "common/base/err.h"
#include <stdint.h>

/* Lets other commands wait for a `run` that has started, but has no record yet (run_record.h).
 *
 * A run must not touch its folder before it has validated the job, which can take minutes for a
 * large model. Meanwhile it listens on an abstract Unix socket that is named after the folder, and
 * accepts no connection. The socket leaves nothing behind, however the run ends. Only the same user
 * on the same machine sees this announcement. */

/* Announces a run in a folder, which need not exist. Returns a descriptor, or -1. */
int run_start_announce(const char *folder);

/* Ends the announcement, if there is one, and sets the descriptor to -1. */
void run_start_withdraw(int *fd);

/* For commands that wait for the end of a run. If the argument is a path without a living run,
 * gives a run a moment to announce itself, and then waits for its record. Fails if an announced run
 * has ended without a folder, or is still starting at the time `until_ms`. */
[[nodiscard]] int run_start_await(const char *word, int64_t until_ms, struct err *err);

/* For commands that report on a run. They wait a few seconds at most, and in an existing folder
 * only for a run that is already announced. */
void run_start_await_briefly(const char *word);

#endif
