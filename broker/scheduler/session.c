/* Sessions of workers, and their messages but for results. HELLO: a worker joins, or comes back
 * with its holdings. These are adopted where the tile is still wanted, and dropped elsewhere.
 * Leases that it does not name are lost, and go out again. HEARTBEAT renews the leases that it
 * names, finds lost and hung ones, and is answered by PONG. RETURN and JOB_FAIL give work back. */
#include "broker/scheduler/internal.h"

#include "common/protocol/link.h"
#include "common/base/printable.h"
#include <string.h>

enum {
    UNNAMED_MAX = 2,      /* heartbeats that do not name a lease */
    WHO_AGAIN_MS = 1500,  /* WHO is repeated when no HELLO has come */
    PART_MS = 15000,      /* an incomplete result that does not grow for so long has lost a part */
    OVER_MS = 3000,       /* for so long a worker may report that it has sent more than it may */
    TOLD_MS = 900,        /* a worker that was sent a message since then needs no PONG */
    PONG_EVERY_MS = 3000, /* at least so often, for windows and orders that were lost on the way */
};

/* Copies a peer's text and makes it printable, since it goes to terminals and logs. */
static void copy_text(char *to, size_t size, const struct wire_span *from)
{
    size_t n = from->len < size - 1 ? from->len : size - 1;
    memcpy(to, from->data, n);
    to[n] = '\0';
    printable_replace(to);
}

void scheduler_worker_heard(struct queue *q, int64_t now_ms, uint32_t worker)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    if (!w || w->state == WORKER_GONE)
        return;
    w->heard_ms = now_ms;
    worker_event(q, w, WORKER_HEARD, "");
}

/* The worker's heartbeats may be queued behind its data, so the data get a PONG in their place. */
void scheduler_data_received(struct queue *q, int64_t now_ms, uint32_t worker, size_t bytes)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    if (!w || w->state == WORKER_GONE)
        return;
    w->inbound_ms = link_occupy(w->inbound_ms, now_ms, bytes, LINK_REPEAT_MS);
    if (!link_is_busy(w->inbound_ms, now_ms) || now_ms - w->pong_ms < TOLD_MS)
        return;
    w->pong_ms = now_ms;
    action_pong(q, w, w->granted);
}

void scheduler_data_sent(struct queue *q, int64_t now_ms, uint32_t worker, size_t bytes)
{
    enum { BACKLOG_MS = 30000 }; /* for all the parts that a worker requests at once */
    struct worker *w = worker_find(q, worker);
    if (w)
        w->outbound_ms = link_occupy(w->outbound_ms, now_ms, bytes, BACKLOG_MS);
}

void scheduler_worker_unreachable(struct queue *q, int64_t now_ms, uint32_t worker)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    if (w)
        worker_event(q, w, WORKER_UNREACHABLE, "disconnected");
}

void scheduler_worker_bye(struct queue *q, int64_t now_ms, uint32_t worker)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    if (!w || w->state == WORKER_GONE)
        return;
    worker_event(q, w, WORKER_DIE, "it disconnected");
    action_note(q, "worker left worker=%u host=%s tiles=%u", w->number, w->host, w->tiles_done);
}

/* --- HELLO ----------------------------------------------------------------------------------- */

/* Whether the broker wants this tile from a worker that has no lease of it, after a restart or an
 * absence. If another worker has the tile by now, both keep it, as stragglers do: the returning
 * worker may be far ahead. */
static bool is_tile_wanted(const struct job_entry *j, uint32_t tile)
{
    enum tile_state state = tile_get(&j->tiles, tile);
    return state == TILE_OPEN || state == TILE_HELD || state == TILE_LEASED;
}

/* Whether the worker's result of this tile is in storage already; it keeps the tile until that is
 * durable. */
static bool has_sent(const struct queue *q, const struct worker *w, const struct wire_holding *h,
                     uint32_t tile)
{
    const struct lease *l = lease_find(q, h->token, w->number, h->job, tile);
    return l && l->tile[tile - l->first_tile] == LEASE_ARRIVED;
}

/* Returns the length of the run of wanted tiles from `at` on, up to a lease that has this token
 * already. */
static uint32_t wanted_run(const struct worker *w, const struct job_entry *j,
                           const struct wire_holding *h, uint32_t at, uint32_t end)
{
    for (const struct lease *l = w->first; l; l = l->next)
        if (token_equal(l->token, h->token) && l->job == j->id && l->first_tile > at &&
            l->first_tile < end)
            end = l->first_tile;
    uint32_t n = 1;
    while (at + n < end && is_tile_wanted(j, at + n))
        n++;
    return n;
}

static void note_adopted(struct queue *q, struct worker *w, struct job_entry *j, struct lease *l)
{
    l->adopted = true;
    worker_count_from(w, q->now_ms);
    w->idle_from_ms = 0;
    for (uint32_t i = 0; i < l->tile_count; i++)
        l->tile[i] |= LEASE_CLAIMED;
    if (job_is_live(j))
        job_event(q, j, JOB_EV_LEASE, "");
}

/* Marks a tile that the worker is known to hold already. */
static bool claim_tile(struct queue *q, struct worker *w, const struct wire_holding *h,
                       uint32_t tile)
{
    struct lease *l = lease_find(q, h->token, w->number, h->job, tile);
    if (!l || l->ended)
        return false;
    l->tile[tile - l->first_tile] |= LEASE_CLAIMED;
    return true;
}

/* Only an open piece is adopted. If a returning worker was further along with it than the workers
 * that have replaced it, their leases are recalled. */
static void recall_replacement(struct queue *q, const struct worker *w, const struct job_entry *j,
                               const struct wire_holding *h)
{
    const struct lease *lost = lease_find(q, h->token, w->number, h->job, h->first_tile);
    for (struct lease *l = j->leases, *next; lost && l; l = next) {
        next = l->job_next;
        if (l->worker != w->number && l->first_tile == h->first_tile && l->first == h->first &&
            l->count == h->count && l->pending > 0 && !l->is_suspect && l->cpu_ms < lost->cpu_ms)
            lease_recall_tile(q, l, l->first_tile);
    }
}

static void take_piece(struct queue *q, struct worker *w, struct job_entry *j,
                       const struct wire_holding *h)
{
    if (claim_tile(q, w, h, h->first_tile))
        return;
    recall_replacement(q, w, j, h);
    struct lease *l = split_adopt(q, w, j, h);
    if (l)
        note_adopted(q, w, j, l);
    else
        action_release(q, w, h->token);
}

/* If another worker has only a copy of one of these tiles, its progress must not count twice. */
static void mark_copies(const struct job_entry *j, const struct lease *adopted)
{
    for (struct lease *l = j->leases; l; l = l->job_next)
        if (l != adopted && l->tile_count == 1 && !(l->flags & WIRE_LEASE_VERIFY) &&
            lease_has(adopted, j->id, l->first_tile))
            l->flags |= WIRE_LEASE_STRAGGLER;
}

static void take_holding(struct queue *q, struct worker *w, const struct wire_holding *h)
{
    struct job_entry *j = job_find(q, h->job);
    if (j && j->uid != h->token.hi) {
        action_release(q, w, h->token);
        return;
    }
    if (!j || job_state_is_over(j->state) || h->tile_count == 0 ||
        h->tile_count > LEASE_TILES_MAX || h->first_tile >= j->tiles.count ||
        h->tile_count > j->tiles.count - h->first_tile) {
        if (h->tile_count > 0)
            action_drop(q, w, h->job, h->first_tile, h->tile_count);
        return;
    }
    if (h->count) {
        take_piece(q, w, j, h);
        return;
    }
    uint32_t at = h->first_tile, end = h->first_tile + h->tile_count;
    while (at < end) {
        if (claim_tile(q, w, h, at)) {
            at++;
            continue;
        }
        uint32_t n = 1;
        if (is_tile_wanted(j, at)) {
            n = wanted_run(w, j, h, at, end);
            struct lease *l = lease_add(q, h->token, w, j, at, n);
            note_adopted(q, w, j, l);
            if (tile_is_shared(&j->tiles, at))
                mark_copies(j, l);
        } else if (tile_get(&j->tiles, at) != TILE_ARRIVED || !has_sent(q, w, h, at)) {
            action_drop(q, w, h->job, at, n);
        }
        at += n;
    }
}

/* Releases tiles that were leased to the worker and are not among its holdings: they never reached
 * it, or it has lost them. Those whose results are in storage stay. */
static void release_unclaimed(struct queue *q, struct worker *w)
{
    struct lease *next;
    for (struct lease *l = w->first; l; l = next) {
        next = l->next;
        l->unnamed = 0;
        for (uint32_t i = 0; i < l->tile_count && !l->ended; i++) {
            bool claimed = l->tile[i] & LEASE_CLAIMED;
            l->tile[i] &= (uint8_t)~LEASE_CLAIMED;
            if (!claimed && l->tile[i] == LEASE_PENDING)
                lease_release_tile(q, l, l->first_tile + i);
        }
    }
}

/* Refuses a host that is in quarantine, and puts one there that fails the self-test. */
static bool is_host_sound(struct queue *q, const struct wire_msg *hello, uint32_t *retry_ms,
                          struct err *err)
{
    char name[sizeof((struct worker *)0)->host];
    copy_text(name, sizeof name, &hello->hello.host);
    uint32_t number = host_number(q, name);
    if (hello->hello.self_test == 0 && host_quarantine_ms(q, number) == 0)
        host_quarantine(q, number,
                        "it computed a wrong result for a test problem with a known solution");
    if (host_quarantine_ms(q, number) == 0 && hello->hello.self_test != 0)
        return true;
    const struct host *h = host_find(q, number);
    err_set(err, ERR_OTHER, "the broker has temporarily stopped giving work to this machine: %s",
            h ? h->reason : "it computed a wrong result for a test problem with a known solution");
    err_hint(err, "check the machine's memory and processor for faults");
    *retry_ms = host_retry_ms(q, number);
    return false;
}

/* Refuses a surplus worker. The delays are spread, so that such workers do not return together. */
static bool has_room(struct queue *q, const struct worker *known, uint32_t *retry_ms,
                     struct err *err)
{
    enum { RETRY_MS = 30000 };
    if (q->config.workers_max == 0 || q->workers_up < q->config.workers_max ||
        (known && known->state != WORKER_GONE))
        return true;
    err_set(err, ERR_OTHER, "the broker has room for only %u workers", q->config.workers_max);
    err_hint(err, "raise its limit on open files, or run fewer workers with more threads each");
    *retry_ms = RETRY_MS + (uint32_t)(q->config.random(q->config.random_arg) % RETRY_MS);
    return false;
}

int scheduler_worker_check_version(struct queue *q, int64_t now_ms, const struct wire_msg *hello,
                                   struct err *err)
{
    struct queue_worker_info worker;
    q->now_ms = now_ms;
    copy_text(worker.host, sizeof worker.host, &hello->hello.host);
    copy_text(worker.version, sizeof worker.version, &hello->hello.version);
    return refusal_check(q, worker.host, worker.version, err);
}

bool scheduler_worker_greeted(const struct queue *q, uint64_t session, uint64_t tag,
                              uint32_t *worker)
{
    const struct worker *w = worker_by_session((struct queue *)q, session, false);
    if (!w || tag == 0 || tag > w->hello_tag || (tag == w->hello_tag && w->state == WORKER_GONE))
        return false;
    *worker = tag == w->hello_tag ? w->number : 0;
    return true;
}

/* Takes over an admin's orders that the worker was given before a restart of the broker. */
static void recall_orders(struct worker *w, const struct wire_msg *hello)
{
    w->paused = hello->hello.paused;
    w->is_stopping = hello->hello.stopping;
    uint8_t percent = hello->hello.limit_percent;
    w->limit_percent = percent > 0 && percent < 100 ? percent : 100;
}

/* A new worker takes the place of one that its host has lost. */
static void replace_lost(struct queue *q, const struct worker *w)
{
    for (size_t i = 0; i < q->worker_count; i++) {
        struct worker *other = q->workers[i];
        if (!other->lost || other->host_id != w->host_id)
            continue;
        other->lost = false;
        return;
    }
}

/* Notes who the worker is. */
static void read_identity(struct queue *q, struct worker *w, const struct wire_msg *hello)
{
    copy_text(w->host, sizeof w->host, &hello->hello.host);
    w->host_id = host_number(q, w->host);
    copy_text(w->version, sizeof w->version, &hello->hello.version);
    w->version[strcspn(w->version, "+")] = '\0'; /* its revisions are those of the broker */
    copy_text(w->isa, sizeof w->isa, &hello->hello.isa);
    w->threads = hello->hello.threads ? hello->hello.threads : 1;
    w->pid = hello->hello.pid;
    w->hold_bytes = w->is_stopping ? 0 : hello->hello.hold_bytes;
}

uint32_t scheduler_worker_hello(struct queue *q, int64_t now_ms, uint64_t session,
                                const struct wire_msg *hello, uint32_t *retry_ms, struct err *err)
{
    q->now_ms = now_ms;
    *retry_ms = 0;
    struct worker *w = worker_by_session(q, session, false);
    if (!is_host_sound(q, hello, retry_ms, err) || !has_room(q, w, retry_ms, err))
        return 0;
    bool is_new = !w;
    if (is_new) {
        w = worker_by_session(q, session, true);
        recall_orders(w, hello);
    }
    bool joins = w->state == WORKER_GONE;
    if (joins)
        failure_forgive_worker(q, w); /* it was not dead */
    worker_event(q, w, WORKER_HELLO, "");
    read_identity(q, w, hello);
    w->rest_reason[0] = w->sharing[0] = '\0';
    w->lost = w->is_suspended = false;
    if (is_new) {
        replace_lost(q, w);
        refusal_clear(q, w->host_id);
    }
    w->hello_tag = hello->tag;
    w->who_ms = 0;
    w->heard_ms = w->probed_ms = w->heartbeat_sent_ms = now_ms;
    w->told_ms = w->pong_ms = now_ms - PONG_EVERY_MS;
    timer_set(q, w, now_ms + q->config.silence_ms);
    window_reset(q, w);
    q->pool.threads += joins ? w->threads : 0; /* until the next speed_update */
    if (joins)
        action_note(q, "worker %s worker=%u host=%s process=%u threads=%u version=%s",
                    is_new ? "joined" : "is back", w->number, w->host, w->pid, w->threads,
                    w->version);
    for (uint32_t i = 0; i < hello->hello.holdings.count; i++) {
        struct wire_holding h = wire_holding_at(&hello->hello.holdings, i);
        take_holding(q, w, &h);
    }
    release_unclaimed(q, w);
    if (q->config.one_worker)
        q->held_ms = now_ms;
    window_renew(q, w);
    ack_flush(q, w); /* or it would send durable results again */
    ready_add_worker(q, w);
    ready_note_work(q); /* released tiles may be for others */
    return w->number;
}

/* --- HEARTBEAT ------------------------------------------------------------------------------- */

/* Renews a lease. False: it hangs, having used much processor time on each thread without finishing
 * a point or passing a milestone. A worker that gets no processor time does not hang. */
static bool renew_lease(const struct queue *q, struct lease *l, const struct wire_progress *p,
                        uint32_t busy_threads)
{
    l->unnamed = 0;
    l->cpu_ms = p->cpu_ms;
    l->partial = p->partial;
    l->is_lockstep = p->is_lockstep;
    if (p->points_done != l->points_done || p->milestones != l->milestones ||
        p->cpu_ms < l->progress_cpu_ms) {
        l->milestones = p->milestones;
        l->points_done = p->points_done;
        l->progress_cpu_ms = p->cpu_ms;
    }
    int64_t idle_ms = (int64_t)p->cpu_ms - l->progress_cpu_ms;
    return idle_ms < q->config.hung_cpu_ms * busy_threads || l->pending == 0;
}

/* Notes what a heartbeat says about sharing the worker, before the lease is renewed. */
static void note_sharing(struct queue *q, struct worker *w, struct lease *l,
                         const struct wire_progress *p)
{
    struct job_entry *j = job_find(q, l->job);
    w->can_suspend = p->can_suspend;
    l->long_tiles = p->long_tiles;
    if (l->adopted && l->cpu_ms > 0 && p->cpu_ms > l->cpu_ms) /* account.c does not count it */
        share_note_recent(q, j, (p->cpu_ms - l->cpu_ms) * 1e6 / worker_slowness(w));
    if (p->setup_ms > 0 && l->pending > 0) {
        j->setup_ns = p->setup_ms * 1e6;
        if (l->cpu_ms == 0) /* the job may have seemed cheap when the lease was sent */
            affinity_begin(q, w, j);
    }
}

/* Renews all leases of the worker with this token: one, or several that were adopted from its
 * holdings. False: there are none. */
static bool renew_named(struct queue *q, struct worker *w, const struct wire_progress *p)
{
    uint32_t busy = 0;
    for (const struct lease *l = w->first; l && busy < w->threads; l = l->next)
        if (token_equal(l->token, p->token))
            busy += l->pending;
    if (busy > w->threads)
        busy = w->threads;
    bool any = false;
    struct lease *next;
    for (struct lease *l = w->first; l; l = next) {
        next = l->next;
        if (!token_equal(l->token, p->token))
            continue;
        any = true;
        note_sharing(q, w, l, p);
        if (!renew_lease(q, l, p, busy))
            failure_end_lease(q, l);
        else
            account_progress(q, job_find(q, l->job), w, l);
    }
    return any;
}

/* Sends WHO, again and again until HELLO comes. */
static void ask_who(struct queue *q, struct worker *w)
{
    w->who_ms = q->now_ms;
    action_add(q, ACTION_WHO)->worker = w->number;
}

/* Asks WHO when the worker goes on naming a token that has no lease: a DROP or an ACK was lost. Of
 * the holdings in its HELLO those that are not wanted are dropped. */
static void check_unknown_token(struct queue *q, struct worker *w, const struct wire_list *list,
                                struct token first)
{
    enum { UNKNOWN_MS = 2000 };
    bool still = false;
    for (uint32_t i = 0; i < list->count && w->unknown_ms > 0; i++)
        still = still || token_equal(wire_progress_at(list, i).token, w->unknown_token);
    if (!still) {
        w->unknown_token = first;
        w->unknown_ms = first.hi || first.lo ? q->now_ms : 0;
    } else if (q->now_ms - w->unknown_ms >= UNKNOWN_MS) {
        w->unknown_ms = 0;
        ask_who(q, w);
    }
}

/* Whether the lease is lost: two heartbeats in a row, both sent after it should have arrived, do
 * not name it. */
static bool is_lost(const struct queue *q, struct lease *l)
{
    enum { ON_ITS_WAY_MS = 1000 };
    if (q->now_ms - l->out_ms < ON_ITS_WAY_MS)
        return false;
    return ++l->unnamed >= UNNAMED_MAX && l->pending > 0;
}

/* Sorts the leases as the heartbeat lists them, since an ADVANCE may have been lost or refused. */
static void adopt_order(struct worker *w, const struct wire_list *list)
{
    struct lease *place = w->first;
    for (uint32_t i = 0; i < list->count; i++) {
        const struct token token = wire_progress_at(list, i).token;
        for (struct lease *l = place, *next; l; l = next) {
            next = l->next;
            if (!token_equal(l->token, token))
                continue;
            if (l == place)
                place = next;
            else
                lease_move_before(w, l, place);
        }
    }
}

static void read_progress(struct queue *q, struct worker *w, const struct wire_list *list)
{
    for (struct lease *l = w->first; l; l = l->next)
        if (l->unnamed < UINT8_MAX)
            l->unnamed |= 0x80; /* not named by this one, until it is */
    struct token unknown = {0};
    for (uint32_t i = 0; i < list->count; i++) {
        struct wire_progress p = wire_progress_at(list, i);
        if (!renew_named(q, w, &p))
            unknown = p.token;
    }
    /* On a busy link, the heartbeat may have been sent long before a LEASE or an ACK arrived. */
    const bool is_current =
        !link_is_busy(w->inbound_ms, q->now_ms) && !link_is_busy(w->outbound_ms, q->now_ms);
    if (is_current)
        check_unknown_token(q, w, list, unknown);
    struct lease *next;
    for (struct lease *l = w->first; l; l = next) {
        next = l->next;
        bool named = !(l->unnamed & 0x80);
        l->unnamed &= 0x7f;
        if (!named && is_current && is_lost(q, l))
            lease_end(q, l);
    }
}

/* Returns whether the heartbeat has waited behind bulk data. The tiles that it reports as running
 * may then be solved and on their way, so that it would be wasteful to take them back. */
static bool note_delay(const struct queue *q, struct worker *w)
{
    enum { INTERVAL_MAX_MS = 1050 }; /* at which a worker sends heartbeats */
    w->heartbeat_sent_ms += INTERVAL_MAX_MS;
    if (w->heartbeat_sent_ms > q->now_ms || !link_is_busy(w->inbound_ms, q->now_ms))
        w->heartbeat_sent_ms = q->now_ms;
    return q->now_ms - w->heartbeat_sent_ms > INTERVAL_MAX_MS;
}

static bool is_to_hear(const struct queue *q, const struct worker *w)
{
    return q->now_ms - w->told_ms >= TOLD_MS || q->now_ms - w->pong_ms >= PONG_EVERY_MS ||
           w->paused || w->limit_percent != 100;
}

void scheduler_worker_heartbeat(struct queue *q, int64_t now_ms, uint32_t worker,
                                const struct wire_msg *heartbeat)
{
    scheduler_worker_heard(q, now_ms, worker);
    struct worker *w = worker_find(q, worker);
    if (!w || w->state == WORKER_GONE)
        return;
    if (w->hold_bytes > 0 && heartbeat->heartbeat.hold_bytes == 0)
        ready_note_work(q); /* others may bisect its tile now */
    w->hold_bytes = w->is_stopping ? 0 : heartbeat->heartbeat.hold_bytes;
    if (w->hold_bytes > 0)
        w->rest_reason[0] = '\0';
    bool lost = window_find_lost(q, w, heartbeat->heartbeat.sent_bytes);
    /* its window is from before its HELLO: no loss could be found by it */
    bool over = heartbeat->heartbeat.sent_bytes > w->granted;
    w->over_ms = !over ? 0 : w->over_ms > 0 ? w->over_ms : now_ms;
    lost = lost || (over && w->who_ms == 0 && now_ms - w->over_ms >= OVER_MS);
    /* an incomplete result that does not grow: a part was lost behind others that came twice */
    lost = lost || (w->who_ms == 0 && !q->stalled && w->unsettled > w->in_storage &&
                    now_ms - w->part_ms >= PART_MS);
    if (lost || (w->who_ms > 0 && now_ms - w->who_ms >= WHO_AGAIN_MS))
        ask_who(q, w);
    read_progress(q, w, &heartbeat->heartbeat.progress);
    adopt_order(w, &heartbeat->heartbeat.progress);
    account_heartbeat(q, w);
    if (!note_delay(q, w)) {
        split_review(q, w);
        overtake_review(q, w);
        recall_stranded(q, w);
        recall_excess(q, w);
    }
    ack_review(q, w);
    if (w->is_stopping && w->lease_count == 0)
        action_add(q, ACTION_BYE)->worker = w->number;
    bool is_short = !window_covers(w), to_hear = is_to_hear(q, w);
    uint64_t granted = w->granted;
    if ((is_short || to_hear) && (window_renew(q, w) > granted || to_hear))
        action_pong(q, w, w->granted);
    ready_add_worker(q, w);
}

/* --- RETURN, JOB_FAIL ------------------------------------------------------------------------ */

static void give_back(struct queue *q, struct lease *l, uint32_t first, uint32_t end)
{
    for (uint32_t i = 0; i < l->tile_count && !l->ended; i++) {
        uint32_t tile = l->first_tile + i;
        if (tile >= first && tile < end && l->tile[i] == LEASE_PENDING)
            lease_release_tile(q, l, tile);
    }
}

/* Takes work back, and gives the worker none until its next HEARTBEAT: the last one may be lost,
 * and LEASE and RETURN would alternate. */
void scheduler_worker_return(struct queue *q, int64_t now_ms, uint32_t worker,
                             const struct wire_msg *m)
{
    scheduler_worker_heard(q, now_ms, worker);
    struct worker *w = worker_find(q, worker);
    bool nothing = m->give_back.tile_count == 0;
    if (nothing && m->give_back.first_tile > 0) {
        if (w)
            copy_text(w->sharing, sizeof w->sharing, &m->give_back.reason);
        return;
    }
    if (w && nothing)
        copy_text(w->rest_reason, sizeof w->rest_reason, &m->give_back.reason);
    if (w && (!nothing || w->rest_reason[0]))
        w->hold_bytes = 0;
    ready_note_work(q);
    if (w)
        ack_flush(q, w); /* it may want to leave */
    if (nothing)
        return;
    struct job_entry *j = job_find(q, m->give_back.job);
    uint32_t first = m->give_back.first_tile, count = m->give_back.tile_count;
    if (!w || !j || first >= j->tiles.count || count > j->tiles.count - first)
        return;
    struct lease *next;
    for (struct lease *l = w->first; l; l = next) {
        next = l->next;
        if (token_equal(l->token, m->give_back.token) && l->job == j->id)
            give_back(q, l, first, first + count);
    }
}

static bool can_any_worker_do(const struct queue *q, uint32_t job)
{
    for (size_t i = 0; i < q->worker_count; i++)
        if (q->workers[i]->state != WORKER_GONE && worker_can_work(q->workers[i], job))
            return true;
    return false;
}

void scheduler_worker_job_fail(struct queue *q, int64_t now_ms, uint32_t worker,
                               const struct wire_msg *m)
{
    scheduler_worker_heard(q, now_ms, worker);
    struct worker *w = worker_find(q, worker);
    struct job_entry *j = job_find(q, m->job_fail.job);
    if (!w || !j || (job_state_is_over(j->state) && j->state != JOB_DONE))
        return;
    char text[1024]; /* a struct err with its place and hint */
    copy_text(text, sizeof text, &m->job_fail.text);
    if (m->job_fail.code == ERR_JOB_REFUSED) {
        if (worker_holds_job(w, j->id) && j->state != JOB_DONE) /* it was asked */
            scheduler_job_fail(q, now_ms, j->id, text);
        return;
    }
    if (!worker_can_work(w, j->id))
        return; /* known already */
    worker_ban(w, j->id, text);
    action_alarm(q, "worker %u (%s) receives no more work from job %u: %s", w->number, w->host,
                 j->id, text);
    struct lease *next;
    for (struct lease *l = w->first; l; l = next) {
        next = l->next;
        if (l->job == j->id)
            lease_end(q, l);
    }
    if (j->state != JOB_DONE)
        err_abridge(j->reason, sizeof j->reason, "the worker on %s cannot solve this job: %s",
                    w->host, text);
    if (m->job_fail.code == ERR_NO_MEMORY && !can_any_worker_do(q, j->id))
        scheduler_job_fail(q, now_ms, j->id, text);
    ready_add_worker(q, w);
    ready_note_work(q);
}
