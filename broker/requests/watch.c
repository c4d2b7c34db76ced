/* Sends clients that watch a job a NOTICE with its status when it changes: at most four a second,
 * the last state at once, for ten seconds after their last request. */
#include "broker/requests/internal.h"

enum { WATCH_MS = 10000, PACE_MS = 250, WATCHERS_MAX = 1024 };

struct watcher {
    struct route route;
    uint64_t tag;
    uint32_t job;
    int64_t until_ms, sent_ms;
    enum job_state state;
    uint64_t points; /* done and failed, as last sent */
    uint32_t workers;
};

struct watchers {
    struct watcher list[WATCHERS_MAX];
    size_t count;
};

struct watchers *watch_create(void)
{
    return mem_alloc(1, sizeof(struct watchers));
}

void watch_destroy(struct watchers *w)
{
    free(w);
}

static void note_status(struct watcher *w, const struct queue_job_info *info, int64_t now_ms)
{
    w->state = info->state;
    w->points = info->points_done + info->points_failed;
    w->workers = info->workers;
    w->sent_ms = now_ms;
}

void watch_add(struct server *s, const struct route *route, uint64_t tag, uint32_t job)
{
    struct watchers *all = s->watchers;
    struct watcher *w = NULL;
    for (size_t i = 0; i < all->count && !w; i++)
        if (all->list[i].job == job && route_equals(&all->list[i].route, route))
            w = &all->list[i];
    if (!w && all->count == WATCHERS_MAX)
        return; /* it has its answer and can ask again */
    if (!w)
        w = &all->list[all->count++];
    *w = (struct watcher){.route = *route, .tag = tag, .job = job};
    w->until_ms = s->now_ms + WATCH_MS;
    struct queue_job_info info;
    if (scheduler_job_info(s->queue, s->now_ms, job, &info) == 0)
        note_status(w, &info, s->now_ms);
}

/* Sends a NOTICE if one is due. Returns when to look again, or 0 when the watcher is to be removed.
 */
static int64_t watcher_tick(struct server *s, struct watcher *w)
{
    struct catalogue_job *job = catalogue_get(s->catalogue, w->job);
    struct queue_job_info info;
    if (!job || s->now_ms >= w->until_ms || scheduler_job_info(s->queue, s->now_ms, w->job, &info))
        return 0;
    bool changed = info.state != w->state || info.workers != w->workers ||
                   info.points_done + info.points_failed != w->points;
    if (!changed)
        return w->until_ms;
    if (!job_state_is_over(info.state) && s->now_ms < w->sent_ms + PACE_MS)
        return w->sent_ms + PACE_MS;
    struct buf text AUTO_FINI = {0};
    message_print(job_status_format(s, job), &text);
    struct wire_msg m = {.type = WIRE_NOTICE, .tag = w->tag};
    m.reply.json = (struct wire_span){text.data, text.len};
    int rc = send_message(s, &w->route, &m);
    note_status(w, &info, s->now_ms);
    return rc ? 0 : w->until_ms;
}

int64_t watch_tick(struct server *s)
{
    int64_t next = INT64_MAX;
    struct watchers *all = s->watchers;
    for (size_t i = all->count; i > 0; i--) {
        int64_t at = watcher_tick(s, &all->list[i - 1]);
        if (at == 0)
            all->list[i - 1] = all->list[--all->count];
        else if (at < next)
            next = at;
    }
    return next;
}
