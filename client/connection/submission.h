#ifndef CLIENT_CONNECTION_SUBMISSION_H
#define CLIENT_CONNECTION_SUBMISSION_H

#include "client/connection/connection.h"
#include "common/job/job.h"

struct submission {
    const struct job *job;
    /* Makes a repetition harmless: the same key is answered with the same job, also after the
     * broker has been started again. */
    uint64_t key;
    int priority;
    struct buf reused; /* the file of common/results/reused.h, or empty; it gets the key as uid */
    bool may_continue; /* the broker may answer with an identical job (PROTOCOL.md, `submit`) */
};

/* Sends a job to the broker; *json gets its status as text, *id its number. */
[[nodiscard]] int submission_send(struct connection *connection,
                                  const struct submission *submission, uint32_t *id,
                                  struct buf *json, struct err *err);

/* Stores labels (common/job/point_labels.h) with the job that a submission has returned, unless
 * they are empty. */
[[nodiscard]] int submission_send_labels(struct connection *connection,
                                         const struct submission *submission, uint32_t id,
                                         const struct buf *labels, struct err *err);

/* A key that depends on the job's canonical text alone, for a folder that holds one job. */
uint64_t submission_key(const struct buf *canonical);

#endif
