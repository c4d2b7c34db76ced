#ifndef CLIENT_COMMANDS_WAIT_H
#define CLIENT_COMMANDS_WAIT_H

#include "client/commands/batch.h"

/* A picture beside the progress line (client/plot/live.h). */
struct wait_show {
    const struct job *job;
    const char *field; /* NULL: the first */
};

/* Follows a job to its end with progress, says how it ended (or prints its status as JSON), and
 * returns the exit code of wait: 0 done, 3 with failed points, 10 cancelled, 1 failed. until_ms:
 * monotonic or CONNECTION_FOREVER. -1: ERR_TIMED_OUT, ERR_INTERRUPTED (the job goes on), or the
 * connection's error. show: NULL for the line alone. */
[[nodiscard]] int wait_for_job(struct session *s, struct connection *connection,
                               const struct job_status *job, int64_t until_ms,
                               const struct wait_show *show, struct err *err);

/* Only follows the job view->id, with the same errors. *view is its last status. */
[[nodiscard]] int wait_follow(struct session *s, struct connection *connection, int64_t until_ms,
                              const struct wait_show *show, struct job_status *view,
                              struct err *err);

/* As wait_for_job, for the run in a folder. Returns the exit code of that run, or 1 if it was
 * killed. show->job is not used. */
[[nodiscard]] int wait_for_run(struct session *s, const char *folder, int64_t until_ms,
                               const struct wait_show *show, struct err *err);

/* As wait_for_job, for several jobs, without a picture. Returns the exit code of the worst
 * outcome. */
[[nodiscard]] int wait_for_batch(struct session *s, struct connection *connection,
                                 struct batch *batch, int64_t until_ms, struct err *err);

#endif
