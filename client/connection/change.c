/* See change.h. The status before the change tells a refusal of the repetition from one that the
 * first request would have met, too. */
#include "client/connection/change.h"

#include "client/connection/shared_json.h"

#include <stdio.h>
#include <string.h>

/* The changes whose repetition is refused. */
static const struct change {
    const char *op;
    unsigned states; /* a bit for each that it leads to; none: the job is gone */
} changes[] = {
    {"cancel", 1u << JOB_CANCELLED},
    {"pause", 1u << JOB_PAUSED},
    {"resume", 1u << JOB_QUEUED | 1u << JOB_RUNNING | 1u << JOB_DONE},
    {"delete", 0},
};

static const struct change *find_change(const char *op)
{
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++)
        if (strcmp(changes[i].op, op) == 0)
            return &changes[i];
    return NULL;
}

static bool leads_to(const struct change *change, enum job_state state)
{
    return change->states >> state & 1;
}

/* Answers a repetition that was refused, if the job is as the change leaves it. Else -1, with the
 * refusal still in err, or why the job's state is not known. */
static int check_refusal(struct connection *connection, const struct change *change,
                         const char *request, const struct buf *before, struct buf *answer,
                         struct err *err)
{
    uint32_t id;
    enum job_state now;
    struct err why;
    if (connection_call(connection, "status", request, answer, &why) == 0)
        return shared_json_read_job(answer, &id, &now, err) == 0 && leads_to(change, now) ? 0 : -1;
    if (why.code != ERR_NO_SUCH_JOB && err)
        *err = why;
    if (why.code != ERR_NO_SUCH_JOB || change->states)
        return -1;
    buf_clear(answer);
    buf_add(answer, before->data, before->len);
    return 0;
}

int change_request(struct connection *connection, const char *op, const char *json,
                   struct buf *answer, struct err *err)
{
    const struct change *change = find_change(op);
    struct buf lookup AUTO_FINI = {0}, before AUTO_FINI = {0};
    uint32_t id;
    enum job_state was;
    char request[24];
    if (!change)
        return connection_call(connection, op, json, answer, err);
    shared_json_format_lookup(json, &lookup);
    int rc = connection_call(connection, "status", buf_text(&lookup), &before, err);
    if (rc == 0)
        rc = shared_json_read_job(&before, &id, &was, err);
    if (rc == 0) {
        /* by its number: "last" may be another job when it is repeated */
        snprintf(request, sizeof request, "{\"job\":%u}", id);
        rc = connection_call(connection, op, request, answer, err);
        if (rc && connection_repeated(connection) && !leads_to(change, was))
            rc = check_refusal(connection, change, request, &before, answer, err);
    }
    return rc;
}
