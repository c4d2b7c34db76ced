#ifndef CLIENT_COMMANDS_BATCH_H
#define CLIENT_COMMANDS_BATCH_H

#include "client/connection/session.h"

/* The jobs that one command line selects (by words, ranges such as 5-8, or --all), and the outcome
 * for each. A command first selects all its jobs, so that a mistyped word changes nothing. It then
 * treats every job, even after one was refused, and batch_finish reports. */

struct batch_job {
    struct job_status view;
    cJSON *status;  /* the same as the broker sent it; owned */
    struct err err; /* why the command failed for this job; code 0: it did not fail */
};

struct batch {
    struct batch_job *jobs; /* in the order given, each job once */
    size_t count;
    bool is_single; /* one word that is not a range: the answer is one status, not a list */
};

struct batch_choice {
    size_t words;                                 /* how many of the session's words select jobs */
    bool to_change;                               /* see follow_find_job_to_change */
    bool (*in_all)(const struct job_status *job); /* whether --all takes this job of the user */
};

bool batch_is_unfinished(const struct job_status *job); /* the usual in_all */

/* Fills *out, which needs batch_fini even after an error. ERR_NO_SUCH_JOB if a word or range
 * selects nothing; --all may select nothing. */
[[nodiscard]] int batch_select(const struct session *s, struct connection *connection,
                               const struct batch_choice *choice, struct batch *out,
                               struct err *err);
void batch_fini(struct batch *batch);

/* Replaces the job's status by the text of a newer one. That of another job is ignored: a late
 * notice may be about a job that was followed before. */
[[nodiscard]] int batch_update(struct batch_job *job, const struct buf *status, struct err *err);

/* Gives the jobs after `job` its error: the broker is unreachable, or the user has interrupted. */
void batch_abandon(struct batch *batch, const struct batch_job *job);

/* Prints the JSON document, or else each job's error. Returns 0, or -1 with the first error. */
[[nodiscard]] int batch_finish(const struct session *s, const struct batch *batch, struct err *err);

#endif
