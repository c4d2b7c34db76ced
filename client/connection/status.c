/* See status.h. Numbers from the broker are clamped to the ranges of their fields. */
#include "client/connection/status.h"

#include "client/connection/call.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static uint64_t get_count(const cJSON *v, const char *key)
{
    int64_t n = message_get_integer(v, key, 0);
    return n > 0 ? (uint64_t)n : 0;
}

static uint32_t get_small(const cJSON *v, const char *key)
{
    uint64_t n = get_count(v, key);
    return n < UINT32_MAX ? (uint32_t)n : UINT32_MAX;
}

static void read_view(const cJSON *v, struct job_status *out)
{
    memset(out, 0, sizeof *out);
    out->id = get_small(v, "id");
    snprintf(out->uid, sizeof out->uid, "%s", message_get_string(v, "uid", ""));
    snprintf(out->name, sizeof out->name, "%s", message_get_string(v, "name", ""));
    out->state = job_state_parse(message_get_string(v, "state", ""));
    out->points_total = get_count(v, "points_total");
    out->points_done = get_count(v, "points_done");
    out->points_failed = get_count(v, "points_failed");
    out->points_reused = get_count(v, "points_reused");
    out->processor_s = message_get_number(v, "processor_s", 0);
    out->rows_done = get_count(v, "rows_done");
    out->tiles_total = get_small(v, "tiles_total");
    out->tiles_done = get_small(v, "tiles_done");
    out->tiles_recomputed = get_small(v, "tiles_recomputed_after_ack");
    out->progress = message_get_number(v, "progress", 0);
    out->rate = message_get_number(v, "rate", 0);
    out->eta_s = message_get_number(v, "eta_s", -1);
    out->workers = get_small(v, "workers");
    int64_t priority = message_get_integer(v, "priority", 0);
    out->priority = priority > -1000000 && priority < 1000000 ? (int)priority : 0;
    snprintf(out->owner, sizeof out->owner, "%s", message_get_string(v, "owner", ""));
    snprintf(out->submitted, sizeof out->submitted, "%s", message_get_string(v, "submitted", ""));
    snprintf(out->kept_until, sizeof out->kept_until, "%s",
             message_get_string(v, "kept_until", ""));
    out->bytes = message_get_number(v, "bytes", 0);
    snprintf(out->reason, sizeof out->reason, "%s", message_get_string(v, "reason", ""));
    out->is_stalled = message_get(v, "stalled") != NULL;
    out->has_unknowns = cJSON_IsTrue(message_get(v, "has_unknowns"));
    snprintf(out->first_failure, sizeof out->first_failure, "%s",
             message_get_string(v, "first_failure", ""));
    snprintf(out->folder, sizeof out->folder, "%s", message_get_string(v, "folder", ""));
}

int status_read(const cJSON *status, struct job_status *out, struct err *err)
{
    read_view(status, out);
    if (out->id == 0 || out->state == JOB_UNKNOWN)
        return err_set(err, ERR_OTHER,
                       "the broker's answer does not contain the status of the job");
    return 0;
}

int status_parse(const struct buf *json, struct job_status *out, struct err *err)
{
    cJSON *root;
    if (call_parse_reply(json, &root, err))
        return -1;
    int rc = status_read(root, out, err);
    cJSON_Delete(root);
    return rc;
}

struct job_status *status_read_list(const cJSON *list, size_t *count)
{
    const cJSON *jobs = message_get(list, "jobs");
    struct job_status *views = mem_alloc((size_t)cJSON_GetArraySize(jobs) + 1, sizeof *views);
    *count = 0;
    for (const cJSON *v = message_first(jobs); v; v = v->next)
        read_view(v, &views[(*count)++]);
    return views;
}

cJSON *status_request_args(const struct job_status *view)
{
    cJSON *args = call_args_for_job(view->id);
    if (*view->uid)
        message_put_string(args, "uid", view->uid);
    return args;
}

bool status_has_owner(const struct job_status *view)
{
    return *view->owner && strcmp(view->owner, "local") != 0;
}

const char *status_label(const struct job_status *view, char out[STATUS_LABEL_MAX])
{
    if (status_has_owner(view))
        snprintf(out, STATUS_LABEL_MAX, "job %u of %s", view->id, view->owner);
    else
        snprintf(out, STATUS_LABEL_MAX, "job %u", view->id);
    return out;
}

double status_percent(const struct job_status *view)
{
    if (view->points_total == 0)
        return 0;
    return fmax(100.0 * (double)view->points_done / (double)view->points_total,
                100 * fmin(view->progress, 1));
}

bool status_ended(const struct job_status *view)
{
    return job_state_is_over(view->state);
}

int status_exit_code(const struct job_status *view)
{
    if (view->state == JOB_CANCELLED)
        return ERR_CANCELLED;
    if (view->state != JOB_DONE)
        return ERR_OTHER;
    return view->points_failed > 0 ? ERR_POINTS_FAILED : ERR_NONE;
}
