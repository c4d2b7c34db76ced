/* Lists workers for clients, and controls them for admins: the operations `workers`,
 * `worker_pause`, `worker_resume`, `worker_stop` and `worker_limit` of PROTOCOL.md, section 5. */
#include "broker/requests/internal.h"

#include "common/base/log.h"

static void add_worker(cJSON *list, const struct queue_worker_info *w)
{
    cJSON *e = message_add_object(list);
    message_put_integer(e, "worker", w->worker);
    message_put_string(e, "state", w->state);
    message_put_string(e, "host", w->host);
    message_put_integer(e, "pid", w->pid);
    message_put_integer(e, "threads", w->threads);
    message_put_integer(e, "limit_percent", w->limit_percent);
    message_put_bool(e, "paused", w->paused);
    message_put_string(e, "isa", w->isa);
    message_put_string(e, "version", w->version);
    message_put_integer(e, "job", w->job);
    message_put_integer(e, "leases", w->leases);
    message_put_integer(e, "tiles_done", w->tiles_done);
    message_put_number(e, "rate", w->points_per_s);
    message_put_number(e, "heard_s", (double)w->heard_ms_ago / 1000);
    message_put_string(e, "reason", w->reason);
    message_put_number(e, "aside_s", (double)w->quarantine_ms / 1000);
}

/* Whether the word is the worker's number, its host, or "all"; NULL is all, too. */
static bool is_named(const struct queue_worker_info *w, const char *word)
{
    char *end;
    if (!word || strcmp(word, "all") == 0 || strcmp(word, w->host) == 0)
        return true;
    unsigned long number = strtoul(word, &end, 10);
    return *word >= '0' && *word <= '9' && *end == '\0' && number == w->worker;
}

/* Returns the most that a worker takes of a message; its texts are printable ASCII, as a rule. */
static size_t estimate_bytes(const struct queue_worker_info *w)
{
    enum { KEYS_AND_NUMBERS = 320 };
    return KEYS_AND_NUMBERS + 2 * strlen(w->host) + 2 * strlen(w->reason) + strlen(w->version);
}

static cJSON *list_workers(struct server *s, const char *word, uint64_t from, size_t room)
{
    cJSON *o = cJSON_CreateObject();
    cJSON *workers = message_put_array(o, "workers");
    cJSON *lost = NULL; /* only where there are any */
    struct queue_worker_info w;
    for (uint64_t place = from, at = from; scheduler_worker_next(s->queue, s->now_ms, &place, &w);
         at = place) {
        if (!is_named(&w, word))
            continue;
        if (estimate_bytes(&w) > room) {
            message_put_integer(o, "next", (int64_t)at);
            break;
        }
        room -= estimate_bytes(&w);
        if (w.lost && !lost)
            lost = message_put_array(o, "lost");
        add_worker(w.lost ? lost : workers, &w);
    }
    return o;
}

cJSON *workers_list(struct server *s, uint64_t from)
{
    enum { BYTES = 64 << 10 }; /* some hundred workers: about a millisecond of the loop */
    return list_workers(s, NULL, from, BYTES);
}

static void control_worker(struct server *s, const struct queue_worker_info *w,
                           enum workers_order order, uint8_t percent)
{
    if (w->worker == 0) { /* a host in quarantine */
        if (order == WORKERS_RESUME)
            scheduler_host_release(s->queue, s->now_ms, w->host);
    } else if (order == WORKERS_STOP) {
        scheduler_worker_stop(s->queue, s->now_ms, w->worker);
        log_info("worker stopping worker=%u host=%s", w->worker, w->host);
    } else if (order == WORKERS_LIMIT) {
        scheduler_worker_limit(s->queue, s->now_ms, w->worker, percent);
        log_info("worker limited worker=%u host=%s percent=%u", w->worker, w->host, percent);
    } else {
        scheduler_worker_pause(s->queue, s->now_ms, w->worker, order == WORKERS_PAUSE);
        log_info("worker %s worker=%u host=%s", order == WORKERS_PAUSE ? "paused" : "resumed",
                 w->worker, w->host);
    }
}

cJSON *workers_control(struct server *s, enum workers_order order, const cJSON *args,
                       struct err *err)
{
    struct queue_worker_info w;
    const char *word = message_get_string(args, "worker", "");
    int64_t percent = message_get_integer(args, "percent", order == WORKERS_LIMIT ? -1 : 100);
    size_t named = 0;
    if (percent < 1 || percent > 100) {
        err_set(err, ERR_USAGE,
                "a worker's processor limit must be a whole percentage from 1%% to 100%%");
        return NULL;
    }
    for (uint64_t place = 0; scheduler_worker_next(s->queue, s->now_ms, &place, &w);) {
        if (w.lost || !is_named(&w, word))
            continue;
        control_worker(s, &w, order, (uint8_t)percent);
        named++;
    }
    if (named == 0 && strcmp(word, "all") != 0) {
        err_set(err, ERR_USAGE, "no worker is called \"%.60s\"", word);
        err_hint(err, "give a worker's number or host name, as listed by `hillsweep workers`, or "
                      "write \"all\"");
        return NULL;
    }
    return list_workers(s, word, 0, WIRE_PART_MAX - 64);
}
