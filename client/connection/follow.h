#ifndef CLIENT_CONNECTION_FOLLOW_H
#define CLIENT_CONNECTION_FOLLOW_H

#include "client/connection/status.h"
#include "client/connection/connection.h"
#include "client/connection/progress.h"

/* Follows a job until it has ended, however long the broker is away meanwhile. It pushes changes,
 * at most four a second, and the end at once. Since a message may be lost, the status is also asked
 * for every again_ms. */

struct follow {
    struct connection *connection;
    struct progress *progress;
    int (*seen)(void *arg, const struct job_status *view, const struct buf *json,
                struct err *err); /* each status that comes; -1 ends it. NULL: nothing more */
    void (*silent)(void *arg, const struct job_status *view); /* while the broker does not answer:
                        the last status, with that as its reason. NULL: the progress tells alone */
    void *seen_arg;                                           /* of both */
    int64_t until_ms;                                         /* monotonic; CONNECTION_FOREVER */
    int64_t again_ms;
};

/* Follows the job that *view identifies.
 * 0: *view is of a job that has ended and *json its status as it came. -1: ERR_TIMED_OUT, the
 * watcher's error, or the connection's; *view is then the last one known. */
[[nodiscard]] int follow_job(const struct follow *f, struct job_status *view, struct buf *json,
                             struct err *err);

/* Asks for a job's status by the word that the user gave. */
[[nodiscard]] int follow_find_job(struct connection *connection, const char *word,
                                  struct job_status *view, struct buf *json, struct err *err);
/* The same before a change of the job: a prefix then selects only the user's own jobs. */
[[nodiscard]] int follow_find_job_to_change(struct connection *connection, const char *word,
                                            struct job_status *view, struct buf *json,
                                            struct err *err);

#endif
