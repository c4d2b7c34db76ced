/* See change.h. The status before the change tells a refusal of the repetition from one that the
 * first request would have met, too. */
#include "client/connection/change.h"

#include "client/connection/status.h"
#include "common/json/json.h"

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
    struct job_status now;
    struct err why;
    if (connection_call(connection, "status", request, answer, &why) == 0)
        return status_parse(answer, &now, err) == 0 && leads_to(change, now.state) ? 0 : -1;
    if (why.code != ERR_NO_SUCH_JOB && err)
        *err = why;
    if (why.code != ERR_NO_SUCH_JOB || change->states)
        return -1;
    buf_clear(answer);
    buf_add(answer, before->data, before->len);
    return 0;
}

/* Asks for the status of the job that the request names, by the rules for a change. */
static int ask_before(struct connection *connection, const char *json, struct buf *answer,
                      struct err *err)
{
    static const struct json_limits LIMITS = {.bytes = JOB_JSON_MAX, .values = 256, .numbers = 256};
    struct json *root = NULL;
    struct buf request = {0};
    json_parse(json, strlen(json), &LIMITS, &root, NULL); /* the broker reports invalid JSON */
    const char *word = json_get_string(root, "job", NULL);
    if (word)
        status_format_request(word, true, &request);
    int rc = connection_call(connection, "status", word ? buf_text(&request) : json, answer, err);
    json_destroy(root);
    buf_fini(&request);
    return rc;
}

int change_request(struct connection *connection, const char *op, const char *json,
                   struct buf *answer, struct err *err)
{
    const struct change *change = find_change(op);
    struct buf before = {0};
    struct job_status was;
    char request[24];
    if (!change)
        return connection_call(connection, op, json, answer, err);
    int rc = ask_before(connection, json, &before, err);
    if (rc == 0)
        rc = status_parse(&before, &was, err);
    if (rc == 0) {
        /* by its number: "last" may be another job when it is repeated */
        snprintf(request, sizeof request, "{\"job\":%u}", was.id);
        rc = connection_call(connection, op, request, answer, err);
        if (rc && connection_repeated(connection) && !leads_to(change, was.state))
            rc = check_refusal(connection, change, request, &before, answer, err);
    }
    buf_fini(&before);
    return rc;
}
