/* See overview.h. */
#include "client/top/overview.h"

#include "client/connection/call.h"
#include "client/connection/lists.h"

#include <stdio.h>
#include <string.h>

static int rank_state(enum job_state state)
{
    return state == JOB_RUNNING ? 0 : state == JOB_QUEUED ? 1 : state == JOB_PAUSED ? 2 : 3;
}

static int compare_jobs(const void *x, const void *y)
{
    const struct job_status *a = x, *b = y;
    if (rank_state(a->state) != rank_state(b->state))
        return rank_state(a->state) - rank_state(b->state);
    if (job_state_is_over(a->state))
        return (a->id < b->id) - (a->id > b->id);
    if (a->priority != b->priority)
        return b->priority - a->priority;
    return (a->id > b->id) - (a->id < b->id);
}

static void add_workers(struct overview *o, const cJSON *list)
{
    if (!list)
        return;
    o->workers = mem_resize(o->workers, o->worker_count + (size_t)cJSON_GetArraySize(list),
                            sizeof *o->workers);
    for (const cJSON *item = message_first(list); item; item = item->next) {
        struct overview_worker *w = &o->workers[o->worker_count++];
        w->number = (uint32_t)message_get_integer(item, "worker", 0);
        w->job = (uint32_t)message_get_integer(item, "job", 0);
        w->threads = (unsigned)message_get_integer(item, "threads", 0);
        w->rate = message_get_number(item, "rate", 0);
        snprintf(w->host, sizeof w->host, "%s", message_get_string(item, "host", ""));
        snprintf(w->state, sizeof w->state, "%s", message_get_string(item, "state", ""));
        snprintf(w->reason, sizeof w->reason, "%s", message_get_string(item, "reason", ""));
    }
}

static const char *explain_facts(const cJSON *why)
{
    const cJSON *tiles = message_get(why, "tiles");
    if (*message_get_string(why, "storage", ""))
        return "the broker cannot store results";
    if (tiles && message_get_integer(tiles, "open", 0) > 0)
        return "waiting for the disk";
    if (tiles && message_get_integer(tiles, "held", 0) > 0)
        return "waiting for workers to reconnect";
    return "all work is already assigned";
}

/* A worker is idle only if no job has work for it, so the first job's reason stands for all. */
static int find_idle_reason(struct connection *connection, struct overview *o, struct err *err)
{
    const struct job_status *first = o->job_count > 0 ? &o->jobs[0] : NULL;
    if (!first || status_ended(first) || first->state == JOB_PAUSED) {
        o->idle_reason = first && !status_ended(first) ? "all jobs are paused" : "no job is queued";
        return 0;
    }
    cJSON *why;
    int rc = call_broker(connection, "why", call_args_for_job(first->id), &why, err);
    o->idle_reason = rc == 0 ? explain_facts(why) : "";
    cJSON_Delete(why);
    return rc && err->code == ERR_NO_SUCH_JOB ? 0 : rc; /* it was deleted meanwhile */
}

static int explain_idle_workers(struct connection *connection, struct overview *o, struct err *err)
{
    for (size_t i = 0; i < o->worker_count; i++) {
        struct overview_worker *w = &o->workers[i];
        if (strcmp(w->state, "idle") != 0)
            continue;
        if (!o->idle_reason && find_idle_reason(connection, o, err))
            return -1;
        if (!w->reason[0])
            snprintf(w->reason, sizeof w->reason, "%s", o->idle_reason);
    }
    return 0;
}

static int fetch_all(struct connection *connection, struct overview *o, struct err *err)
{
    if (lists_fetch_jobs(connection, &o->jobs_json, err) ||
        lists_fetch_workers(connection, &o->workers_json, err))
        return -1;
    o->jobs = status_read_list(o->jobs_json, &o->job_count);
    add_workers(o, message_get(o->workers_json, "workers"));
    add_workers(o, message_get(o->workers_json, "lost"));
    if (o->job_count > 0)
        qsort(o->jobs, o->job_count, sizeof *o->jobs, compare_jobs);
    return explain_idle_workers(connection, o, err);
}

int overview_fetch(struct connection *connection, struct overview *overview, struct err *err)
{
    struct overview fresh = {0};
    int rc = fetch_all(connection, &fresh, err);
    overview_fini(rc ? &fresh : overview);
    if (rc == 0)
        *overview = fresh;
    return rc;
}

void overview_fini(struct overview *overview)
{
    free(overview->jobs);
    free(overview->workers);
    cJSON_Delete(overview->jobs_json);
    cJSON_Delete(overview->workers_json);
    *overview = (struct overview){0};
}

cJSON *overview_to_json(const struct overview *overview)
{
    cJSON *all = cJSON_CreateObject();
    message_put(all, "jobs", cJSON_Duplicate(message_get(overview->jobs_json, "jobs"), true));
    message_put(all, "workers",
                cJSON_Duplicate(message_get(overview->workers_json, "workers"), true));
    message_put(all, "lost", cJSON_Duplicate(message_get(overview->workers_json, "lost"), true));
    message_put_string(all, "idle_reason", overview->idle_reason);
    return all;
}
