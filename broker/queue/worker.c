/* The states of a worker:
 *
 *            UNREACHABLE                DIE
 *      UP --------------> DOUBTED --------------> GONE
 *       ^ <--HEARD, HELLO--+                       |
 *       +------------------HELLO-------------------+
 *
 * A worker that is GONE keeps its number for a while: its session may come back, and its late
 * results count. Then another one may have its place. */
#include "broker/queue/worker.h"

#include "broker/queue/ack.h"
#include "broker/queue/action.h"
#include "broker/queue/host.h"
#include "broker/queue/piece.h"
#include "broker/queue/ready.h"
#include "broker/queue/speed.h"
#include "broker/queue/timer.h"
#include "broker/queue/window.h"

#include <stdio.h>

enum { NO = 0xff, FORGET_MS = 60000 /* a worker unheard of for this long may be forgotten */ };

bool worker_is_lost(const struct worker *w, int64_t now_ms)
{
    enum { LOST_MS = 86400000 }; /* a night and the morning after it */
    return w->state == WORKER_GONE && w->lost && now_ms - w->heard_ms < LOST_MS;
}

static const uint8_t next_state[WORKER_GONE + 1][WORKER_EVENTS] = {
    /*                   HELLO      HEARD      UNREACHABLE     DIE */
    [WORKER_UP] = {WORKER_UP, WORKER_UP, WORKER_DOUBTED, WORKER_GONE},
    [WORKER_DOUBTED] = {WORKER_UP, WORKER_UP, WORKER_DOUBTED, WORKER_GONE},
    [WORKER_GONE] = {WORKER_UP, NO, NO, NO},
};

static bool allows_event(unsigned state, unsigned event)
{
    return next_state[state][event] != NO;
}

static const char *const state_names[] = {"up", "doubted", "gone"};
static const char *const event_names[] = {"hello", "heard", "unreachable", "die"};
const struct queue_table_view worker_view = {"worker",    WORKER_GONE + 1, WORKER_EVENTS,
                                             state_names, event_names,     allows_event};

static struct worker **find_bucket(struct queue *q, uint64_t session)
{
    return &q->sessions[(session * 0x9e3779b97f4a7c15u) >> 52];
}

/* Returns a worker that will hardly come back, and of which nothing is in storage or kept for it;
 * or NULL. */
static struct worker *find_forgettable(const struct queue *q)
{
    for (size_t i = 0; i < q->worker_count && q->workers_up < q->worker_count; i++) {
        struct worker *w = q->workers[i];
        if (w->state == WORKER_GONE && w->in_storage == 0 && q->now_ms - w->heard_ms >= FORGET_MS &&
            !worker_is_lost(w, q->now_ms) && !piece_is_kept_from(q, w->number))
            return w;
    }
    return NULL;
}

static void forget_worker(struct queue *q, struct worker *w)
{
    struct worker **at = find_bucket(q, w->session);
    while (*at != w)
        at = &(*at)->hash_next;
    *at = w->hash_next;
    free(w->banned);
    free(w->blamed);
    *w = (struct worker){.number = w->number};
}

static struct worker *make_worker(struct queue *q)
{
    struct worker *w = find_forgettable(q);
    if (w) {
        forget_worker(q, w);
        return w;
    }
    w = mem_alloc(1, sizeof *w);
    q->workers = mem_resize(q->workers, q->worker_count + 1, sizeof *q->workers);
    q->workers[q->worker_count++] = w;
    w->number = (uint32_t)q->worker_count;
    return w;
}

struct worker *worker_by_session(struct queue *q, uint64_t session, bool make)
{
    for (struct worker *w = *find_bucket(q, session); w; w = w->hash_next)
        if (w->session == session)
            return w;
    if (!make)
        return NULL;
    struct worker *w = make_worker(q);
    w->session = session;
    w->limit_percent = 100;
    w->state = WORKER_GONE;
    w->hash_next = *find_bucket(q, session);
    *find_bucket(q, session) = w;
    return w;
}

static void take_all_back(struct queue *q, struct worker *w)
{
    while (w->first)
        lease_end(q, w->first);
    window_close(q, w);
    ack_forget(w);
    struct queue_action *a = action_add(q, ACTION_FORGET);
    a->worker = w->number;
}

void worker_event(struct queue *q, struct worker *w, enum worker_event event, const char *reason)
{
    uint8_t to = next_state[w->state][event];
    if (to == NO)
        return;
    queue_note_event(&q->config, QUEUE_WORKERS, w->state, event);
    if (to == w->state)
        return;
    enum worker_state from = w->state;
    w->state = (enum worker_state)to;
    snprintf(w->reason, sizeof w->reason, "%s", reason);
    if (from == WORKER_GONE) {
        q->workers_up++;
        speed_join(q, w);
    }
    if (to == WORKER_DOUBTED) {
        w->doubted_ms = q->now_ms;
        timer_set(q, w, q->now_ms + q->config.grace_ms);
    }
    if (to == WORKER_UP)
        ready_add_worker(q, w);
    if (to == WORKER_GONE) {
        q->workers_up--;
        speed_leave(q, w);
        host_leave(q, w->host_id);
        take_all_back(q, w);
        ready_remove_worker(q, w);
        ready_note_work(q); /* others may bisect its tile now */
        timer_clear(q, w);
    }
}

void worker_free_all(struct queue *q)
{
    for (size_t i = 0; i < q->worker_count; i++) {
        free(q->workers[i]->banned);
        free(q->workers[i]->blamed);
        free(q->workers[i]);
    }
    free(q->workers);
}

void worker_ban(struct worker *w, uint32_t job, const char *reason)
{
    err_abridge(w->reason, sizeof w->reason, "excluded from job %u: %s", job, reason);
    w->banned = mem_resize(w->banned, w->banned_count + 1, sizeof *w->banned);
    w->banned[w->banned_count++] = job;
}

void worker_lift_bans(struct queue *q, uint32_t job)
{
    for (size_t i = 0; i < q->worker_count; i++) {
        struct worker *w = q->workers[i];
        size_t before = w->banned_count;
        for (size_t k = before; k-- > 0;)
            if (w->banned[k] == job)
                w->banned[k] = w->banned[--w->banned_count];
        if (before > 0 && w->banned_count == 0 && w->state == WORKER_UP)
            w->reason[0] = '\0';
    }
}
