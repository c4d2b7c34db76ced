/* Results: whether a part is taken, where the whole goes, and what follows when it is durable. */
#include "broker/scheduler/internal.h"

static enum lease_tile tile_in(const struct lease *l, uint32_t tile)
{
    return (enum lease_tile)l->tile[tile - l->first_tile];
}

static bool same_piece(const struct lease *l, const struct wire_msg *m, const struct job_entry *j)
{
    if (l->count)
        return l->first == m->result.first && l->count == m->result.count;
    return m->result.first == 0 && m->result.count == job_points_in(j, m->result.tile);
}

static bool is_wanted(const struct job_entry *j, const struct lease *l, uint32_t tile)
{
    if (!l || tile_in(l, tile) != LEASE_PENDING)
        return false;
    if (l->flags & WIRE_LEASE_VERIFY)
        return !l->ended && (j->state == JOB_DONE || !job_state_is_over(j->state));
    if (job_state_is_over(j->state))
        return false;
    return !l->ended || !l->count; /* a piece that went out again needs one result only */
}

/* Returns the lease under which this result may come, or NULL. */
static struct lease *find_lease(const struct queue *q, const struct job_entry *j, uint32_t worker,
                                const struct wire_msg *m)
{
    if (!j || m->result.tile >= j->tiles.count)
        return NULL;
    struct lease *l = lease_find(q, m->result.token, worker, j->id, m->result.tile);
    return l && same_piece(l, m, j) ? l : NULL;
}

enum queue_verdict scheduler_result_part(struct queue *q, int64_t now_ms, uint32_t worker,
                                         const struct wire_msg *m)
{
    scheduler_worker_heard(q, now_ms, worker);
    struct worker *w = worker_find(q, worker);
    struct job_entry *j = job_find(q, m->result.job);
    if (!w)
        return VERDICT_REFUSED;
    struct lease *l = find_lease(q, j, worker, m);
    bool wanted = is_wanted(j, l, m->result.tile);
    window_receive(q, w, m->result.data.len, wanted);
    if (wanted) {
        w->part_ms = now_ms;
        return VERDICT_TAKE;
    }
    if (j && m->result.tile < j->tiles.count && tile_get(&j->tiles, m->result.tile) == TILE_DONE) {
        ack_tile_again(q, w, j->id, m->result.tile);
        return VERDICT_ACKED;
    }
    if (!j || job_state_is_over(j->state))
        action_drop(q, w, m->result.job, m->result.tile, 1);
    return VERDICT_REFUSED;
}

bool scheduler_result_wanted(const struct queue *q, uint32_t worker, const struct wire_holding *r)
{
    const struct job_entry *j = job_find(q, r->job);
    const struct lease *l = j ? lease_find(q, r->token, worker, r->job, r->first_tile) : NULL;
    return is_wanted(j, l, r->first_tile);
}

void scheduler_parts_dropped(struct queue *q, int64_t now_ms, uint32_t worker, uint64_t data_bytes)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    if (w)
        window_settle(q, w, data_bytes);
}

static enum queue_complete piece_complete(struct queue *q, struct job_entry *j, struct lease *l,
                                          uint32_t tile)
{
    struct split_tile *s = piece_find_tile(j, tile);
    struct piece *p = s ? piece_find(s, l->first, l->count) : NULL;
    if (!p || !piece_can(p, PIECE_ARRIVE))
        return COMPLETE_DROP;
    piece_event(q, s, p, PIECE_ARRIVE);
    split_note_result(q, j, s, l);
    p->worker = l->worker;
    failure_check_pieces(q, j, s);
    return COMPLETE_PIECE;
}

static void mark_arrived(struct lease *l, uint32_t tile, uint32_t points)
{
    l->tile[tile - l->first_tile] = LEASE_ARRIVED;
    if (l->ended)
        return;
    l->pending--;
    l->pending_points -= points;
}

enum queue_complete scheduler_result_complete(struct queue *q, int64_t now_ms, uint32_t worker,
                                              const struct wire_msg *m, uint64_t data_bytes)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    struct job_entry *j = job_find(q, m->result.job);
    struct lease *l = find_lease(q, j, worker, m);
    if (!w || !is_wanted(j, l, m->result.tile)) {
        if (w)
            window_settle(q, w, data_bytes);
        return COMPLETE_DROP;
    }
    uint32_t tile = m->result.tile;
    mark_arrived(l, tile, m->result.count);
    w->tiles_done++;
    account_result(q, j, w, l, m);
    if (l->pending == 0 && !l->ended && !worker_has_pending(w))
        w->idle_from_ms = now_ms;
    enum queue_complete where = COMPLETE_STORE;
    if (l->count)
        where = piece_complete(q, j, l, tile);
    else if (!tile_can(&j->tiles, tile, TILE_ARRIVE) || tile_get(&j->tiles, tile) == TILE_CUT)
        where = COMPLETE_COMPARE;
    else
        job_tile_event(q, j, tile, TILE_ARRIVE);
    if (where == COMPLETE_STORE && (l->ended || l->flags & WIRE_LEASE_VERIFY))
        tile_share(&j->tiles, tile); /* it may have gone out again */
    if (where == COMPLETE_COMPARE && tile_get(&j->tiles, tile) == TILE_CUT)
        where = COMPLETE_DROP; /* its pieces are out: they decide */
    struct host *host = host_find(q, w->host_id);
    if (host && (where == COMPLETE_STORE || where == COMPLETE_PIECE))
        host->points += m->result.count;
    if (where == COMPLETE_STORE || where == COMPLETE_COMPARE)
        window_enter_storage(q, w, data_bytes);
    else
        window_settle(q, w, data_bytes);
    if (l->reserved_ns > (double)q->config.lease_ms * 1e6) /* else the next heartbeat will do */
        recall_excess(q, w);
    ready_add_worker(q, w);
    return where;
}

/* Tells every other worker that has the tile that it is done. */
static void tell_holders(struct queue *q, struct job_entry *j, uint32_t tile,
                         const struct worker *but)
{
    struct lease *next;
    for (struct lease *l = j->leases; l; l = next) {
        struct worker *w = worker_find(q, l->worker);
        next = l->job_next;
        if (w == but || !lease_has(l, j->id, tile) || tile_in(l, tile) == LEASE_SETTLED)
            continue;
        if (l->count)
            action_release(q, w, l->token);
        else
            action_drop(q, w, j->id, tile, 1);
        lease_settle(q, l, tile);
    }
}

static void settle_leases(struct queue *q, struct job_entry *j, uint32_t tile, struct worker *w)
{
    struct lease *next;
    for (struct lease *l = w->first; l; l = next) {
        next = l->next;
        if (lease_has(l, j->id, tile))
            lease_settle(q, l, tile);
    }
}

static void ack_and_settle(struct queue *q, struct job_entry *j, uint32_t tile, struct worker *w)
{
    settle_leases(q, j, tile, w);
    if (w->state != WORKER_GONE)
        ack_tile(q, w, j, tile);
}

static void count_rate(struct queue *q, struct job_entry *j, uint32_t points)
{
    enum { SPAN_MS = 250, SMOOTH_MS = 3000 };
    j->rate_points += points;
    int64_t span = q->now_ms - j->rate_ms;
    if (span < SPAN_MS)
        return;
    double fresh = (double)j->rate_points * 1000 / (double)span;
    double weight = j->rate > 0 ? (double)span / (double)(span + SMOOTH_MS) : 1;
    j->rate += weight * (fresh - j->rate);
    j->rate_points = 0;
    j->rate_ms = q->now_ms;
}

/* Counts a durable tile, acknowledges it, and tells other workers that have it. */
static void settle_tile(struct queue *q, struct job_entry *j, uint32_t tile, struct worker *w,
                        uint32_t points_failed)
{
    bool out = tile_get(&j->tiles, tile) != TILE_ARRIVED;
    job_tile_event(q, j, tile, TILE_DURABLE);
    uint32_t points = job_points_in(j, tile);
    j->points_done += points;
    j->points_failed += points_failed;
    const struct split_tile *s = piece_find_tile(j, tile);
    count_rate(q, j, points - (s ? s->stored_points : 0));
    tile_set_author(&j->tiles, tile, w && !(s && s->is_continued) ? w->host_id : 0);
    scheduler_verify_draw(q, j, tile);
    if (w)
        ack_and_settle(q, j, tile, w);
    if (out || tile_is_shared(&j->tiles, tile) || s)
        tell_holders(q, j, tile, w);
    piece_remove_tile(j, tile);
    job_check_complete(q, j);
    if (w)
        ready_add_worker(q, w);
}

void scheduler_piece_durable(struct queue *q, int64_t now_ms, uint32_t job,
                             struct queue_piece piece)
{
    q->now_ms = now_ms;
    struct job_entry *j = job_find(q, job);
    struct split_tile *s = j ? piece_find_tile(j, piece.tile) : NULL;
    struct piece *p = s ? piece_find(s, piece.first, piece.count) : NULL;
    if (!p || p->state != PIECE_ARRIVED)
        return;
    piece_event(q, s, p, PIECE_STORE);
    count_rate(q, j, p->count);
    struct worker *w = worker_find(q, p->worker);
    for (struct lease *l = w->first; l; l = l->next) {
        if (lease_has(l, job, piece.tile) && l->first == p->first && l->count == p->count) {
            action_release(q, w, l->token);
            lease_settle(q, l, piece.tile);
            return;
        }
    }
}

void scheduler_tile_durable(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                            uint32_t worker, uint64_t data_bytes, uint32_t points_failed)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    struct job_entry *j = job_find(q, job);
    if (w)
        window_leave_storage(q, w, data_bytes);
    if (!j || tile >= j->tiles.count)
        return;
    failure_forget_pieces(q, j, tile);
    if (tile_can(&j->tiles, tile, TILE_DURABLE))
        settle_tile(q, j, tile, w, points_failed);
}

void scheduler_tile_compared(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                             uint32_t worker, uint64_t data_bytes, uint32_t points_failed,
                             bool same, uint32_t crc)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    struct job_entry *j = job_find(q, job);
    if (w)
        window_leave_storage(q, w, data_bytes);
    if (!j || tile >= j->tiles.count)
        return;
    if (w && tile_get(&j->tiles, tile) == TILE_DONE)
        scheduler_verify_compare(q, j, tile, w, same, crc);
    else if (!same)
        action_alarm(q,
                     "a repeated computation of job %u (tile %u) by worker %u (%s) gave a result "
                     "that differs from the stored one",
                     job, tile, worker, w ? w->host : "gone");
    if (tile_can(&j->tiles, tile, TILE_DURABLE)) { /* it was durable, and the queue did not know */
        j->recomputed++;
        settle_tile(q, j, tile, w, points_failed);
    } else if (w) {
        ack_and_settle(q, j, tile, w);
    }
}

/* Takes the tile from the worker, under whatever lease it has it. */
static void take_tile_back(struct queue *q, struct job_entry *j, uint32_t tile, struct worker *w)
{
    struct lease *next;
    for (struct lease *l = w->first; l; l = next) {
        next = l->next;
        if (!lease_has(l, j->id, tile))
            continue;
        if (tile_in(l, tile) == LEASE_PENDING)
            lease_release_tile(q, l, tile);
        else
            lease_settle(q, l, tile);
    }
}

/* Opens a tile again whose result was rejected, unless another worker has it already. */
static void reject_tile(struct queue *q, struct job_entry *j, uint32_t tile)
{
    if (!tile_can(&j->tiles, tile, TILE_REJECT))
        return;
    bool elsewhere = lease_elsewhere(j, NULL, tile);
    job_tile_event(q, j, tile, TILE_REJECT);
    struct split_tile *s = piece_find_tile(j, tile);
    if (s)
        s->stored_points = 0;
    if (!elsewhere)
        return;
    job_tile_event(q, j, tile, TILE_LEASE);
    tile_share(&j->tiles, tile);
}

void scheduler_tile_dropped(struct queue *q, int64_t now_ms, uint32_t job, uint32_t tile,
                            uint32_t worker, uint64_t data_bytes, const char *reason)
{
    q->now_ms = now_ms;
    struct worker *w = worker_find(q, worker);
    struct job_entry *j = job_find(q, job);
    if (w)
        window_leave_storage(q, w, data_bytes);
    if (!reason || !j || tile >= j->tiles.count)
        return;
    if (w) {
        verify_list_release(q, j, tile, w->number);
        take_tile_back(q, j, tile, w);
    }
    reject_tile(q, j, tile);
    if (w) {
        action_drop(q, w, job, tile, 1);
        worker_ban(w, job, reason);
        action_alarm(q,
                     "worker %u (%s) receives no more work from job %u, because its result for "
                     "tile %u was rejected: %s",
                     w->number, w->host, job, tile, reason);
    } else {
        action_alarm(q, "a result of job %u (tile %u) was rejected, and will be computed again: %s",
                     job, tile, reason);
    }
    ready_note_work(q);
}
