#include "broker/queue/lease.h"

#include "broker/queue/account.h"
#include "broker/queue/ack.h"
#include "broker/queue/action.h"
#include "broker/queue/piece.h"
#include "broker/queue/ready.h"
#include "broker/queue/timer.h"
#include "broker/queue/verify_list.h"
#include "broker/queue/window.h"

#include <math.h>

static struct lease **find_bucket(const struct queue *q, struct token t)
{
    return (struct lease **)&q->leases[(t.lo * 0x9e3779b97f4a7c15u) >> 52];
}

_Static_assert(QUEUE_BUCKETS == 1 << 12, "find_bucket() takes the upper 12 bits");

struct lease *lease_find(const struct queue *q, struct token token, uint32_t worker, uint32_t job,
                         uint32_t tile)
{
    struct lease *found = NULL;
    for (struct lease *l = *find_bucket(q, token); l; l = l->hash_next)
        if (token_equal(l->token, token) && l->worker == worker && lease_has(l, job, tile) &&
            (!found || found->ended))
            found = l;
    return found;
}

static void add_to_worker(struct worker *w, struct lease *l)
{
    l->prev = w->last;
    if (w->last)
        w->last->next = l;
    else
        w->first = l;
    w->last = l;
    w->lease_count++;
}

static void remove_from_worker(struct worker *w, struct lease *l)
{
    if (l->prev)
        l->prev->next = l->next;
    else
        w->first = l->next;
    if (l->next)
        l->next->prev = l->prev;
    else
        w->last = l->prev;
    l->next = l->prev = NULL;
    w->lease_count--;
}

void lease_move_before(struct worker *w, struct lease *l, struct lease *before)
{
    remove_from_worker(w, l);
    l->prev = before->prev;
    l->next = before;
    if (before->prev)
        before->prev->next = l;
    else
        w->first = l;
    before->prev = l;
    w->lease_count++;
}

uint32_t lease_count_suspended(const struct lease *l, uint32_t threads)
{
    const uint32_t count = lease_count_long(l);
    uint32_t ahead = 0;
    for (const struct lease *other = l->prev; other && count > 0; other = other->prev)
        ahead += lease_count_unsolved(other);
    return ahead >= threads ? count : ahead + count > threads ? ahead + count - threads : 0;
}

/* The lines of a task advance together. Other points may have begun long before the checkpoint of
 * their neighbours. */
double lease_unsaved_ns(const struct lease *l, const struct job_entry *j)
{
    if (l->checkpoint_ns <= l->results_ns)
        return lease_started_ns(l);
    const double begun_ns = j->has_lines ? 0 : l->point_ns * l->partial / WIRE_POINT_PARTS;
    return fmin(fmax(l->used_ns - l->checkpoint_ns, begun_ns), lease_started_ns(l));
}

static void add_to_job(struct queue *q, struct job_entry *j, struct lease *l)
{
    l->job_next = j->leases;
    if (j->leases)
        j->leases->job_prev = l;
    j->leases = l;
    q->jobs_leased += j->lease_count++ == 0;
}

static void remove_from_job(struct queue *q, struct job_entry *j, struct lease *l)
{
    if (l->job_prev)
        l->job_prev->job_next = l->job_next;
    else
        j->leases = l->job_next;
    if (l->job_next)
        l->job_next->job_prev = l->job_prev;
    l->job_next = l->job_prev = NULL;
    q->jobs_leased -= --j->lease_count == 0;
}

/* Adds a tile of so many points to the worker's load. */
static void add_load(struct worker *w, const struct job_entry *j, uint64_t points)
{
    uint64_t bytes = points * j->point_bytes;
    w->points_in_hand += points;
    w->bytes_in_hand += bytes;
    w->tiles_in_hand++;
    if (w->largest_bytes < bytes)
        w->largest_bytes = bytes;
}

/* Measures the throughput anew if the queue has been idle: the workers may be other ones now. */
static void restart_throughput(struct queue *q)
{
    enum { IDLE_MS = 1000 };
    if (q->lease_count == 0 && q->now_ms - q->throughput.from_ms > IDLE_MS)
        q->throughput = (struct meter){.from_ms = q->now_ms};
}

struct lease *lease_add(struct queue *q, struct token token, struct worker *w, struct job_entry *j,
                        uint32_t first_tile, uint32_t tile_count)
{
    struct lease *l = mem_alloc(1, sizeof *l + tile_count);
    l->token = token;
    l->worker = w->number;
    l->job = j->id;
    l->first_tile = first_tile;
    l->tile_count = tile_count;
    l->point_bytes = j->point_bytes;
    l->priority = j->priority;
    l->out_ms = l->reported_ms = q->now_ms;
    job_open_costs(j);
    l->tile_ns = job_tile_ns(j, first_tile) * worker_slowness(w);
    restart_throughput(q);
    timer_set(q, w, q->now_ms + PROBE_QUIET_MS);
    if (q->straggle_ms == INT64_MAX)
        q->straggle_ms = q->now_ms + STRAGGLE_EVERY_MS;
    if (!worker_holds_job(w, j->id))
        j->holders++;
    q->lease_count++;
    add_to_worker(w, l);
    add_to_job(q, j, l);
    l->hash_next = *find_bucket(q, token);
    *find_bucket(q, token) = l;
    for (uint32_t i = 0; i < tile_count; i++) {
        uint32_t tile = first_tile + i, points = job_points_in(j, tile);
        l->points += points;
        if (!tile_can(&j->tiles, tile, TILE_LEASE))
            continue;
        if (tile_get(&j->tiles, tile) == TILE_LEASED)
            tile_share(&j->tiles, tile);
        job_tile_event(q, j, tile, TILE_LEASE);
        l->tile[i] = LEASE_PENDING;
        l->pending++;
        l->unsettled++;
        l->pending_points += points;
        add_load(w, j, points);
    }
    return l;
}

/* Leaves time without work out of the worker's rate. */
static void count_busy(struct queue *q, struct worker *w)
{
    if (w->idle_from_ms > 0) {
        w->points.from_ms += q->now_ms - w->idle_from_ms;
        w->processor.from_ms += q->now_ms - w->idle_from_ms;
    } else if (!worker_has_pending(w)) {
        worker_count_from(w, q->now_ms);
    }
    w->idle_from_ms = 0;
}

struct lease *lease_begin(struct queue *q, struct worker *w, struct job_entry *j,
                          uint32_t first_tile, uint32_t tile_count)
{
    count_busy(q, w);
    const struct token token = {j->uid, q->config.random(q->config.random_arg)};
    return lease_add(q, token, w, j, first_tile, tile_count);
}

struct lease *lease_begin_apart(struct queue *q, struct worker *w, struct job_entry *j,
                                uint32_t tile, uint64_t points)
{
    struct lease *l = lease_begin(q, w, j, tile, 1); /* has left the tile alone */
    lease_hold_points(l, w, j, points);
    return l;
}

void lease_hold_points(struct lease *l, struct worker *w, const struct job_entry *j,
                       uint64_t points)
{
    l->tile[0] = LEASE_PENDING;
    l->pending = l->unsettled = 1;
    l->tile_ns *= (double)points / (double)l->points;
    l->points = l->pending_points = points;
    add_load(w, j, points);
}

void lease_send(struct queue *q, struct worker *w, struct job_entry *j, struct lease *l)
{
    account_reserve(q, j, l);
    affinity_begin(q, w, j);
    ack_flush(q, w); /* before it: a tile may be leased to the same worker again, to verify */
    struct queue_action *a = action_add(q, ACTION_LEASE);
    a->worker = w->number;
    a->job = j->id;
    a->tile = l->first_tile;
    a->tile_count = l->tile_count;
    a->first = l->first;
    a->count = l->count;
    a->token = l->token;
    a->flags = l->flags;
    uint64_t granted = w->granted; /* while something is in storage an ACK will renew it */
    if (w->in_storage == 0 && !window_covers(w) && window_renew(q, w) > granted)
        action_pong(q, w, w->granted);
    if (job_can(j, JOB_EV_LEASE) && !(l->flags & WIRE_LEASE_VERIFY))
        job_event(q, j, JOB_EV_LEASE, "");
}

static void forget_lease(struct queue *q, struct lease *l)
{
    struct lease **at = find_bucket(q, l->token);
    while (*at != l)
        at = &(*at)->hash_next;
    *at = l->hash_next;
    free(l);
}

/* Ends a lease without unsettled tiles, and remembers its token. */
static void retire_lease(struct queue *q, struct lease *l)
{
    struct worker *w = worker_find(q, l->worker);
    struct job_entry *j = job_find(q, l->job);
    remove_from_worker(w, l);
    q->lease_count--;
    l->ended = true;
    if (j) {
        account_drop(q, j, l);
        remove_from_job(q, j, l);
        if (!worker_holds_job(w, j->id))
            j->holders--;
    }
    struct lease **slot = &q->leases_ended[q->leases_ended_at++ % LEASES_ENDED_MAX];
    if (*slot)
        forget_lease(q, *slot);
    *slot = l;
}

/* Returns how many points of a tile the lease has. */
static uint32_t count_points(const struct lease *l, const struct job_entry *j, uint32_t tile)
{
    return l->count ? l->count : job_points_in(j, tile);
}

static void remove_load(struct worker *w, const struct lease *l, const struct job_entry *j,
                        uint32_t tile)
{
    uint64_t points = count_points(l, j, tile), bytes = points * j->point_bytes;
    assert(w->points_in_hand >= points && w->bytes_in_hand >= bytes);
    w->points_in_hand -= points;
    w->bytes_in_hand -= bytes;
    w->tiles_in_hand--;
}

void lease_settle(struct queue *q, struct lease *l, uint32_t tile)
{
    struct job_entry *j = job_find(q, l->job);
    uint8_t *at = &l->tile[tile - l->first_tile];
    if (l->ended || (*at & ~LEASE_CLAIMED) == LEASE_SETTLED || !j)
        return;
    if ((*at & ~LEASE_CLAIMED) == LEASE_PENDING) {
        l->pending--;
        l->pending_points -= count_points(l, j, tile);
        /* The thread of a joint lease goes on with all its tiles, and reports their progress. */
        l->points -= lease_is_joint(l) ? 0 : count_points(l, j, tile);
        account_drop(q, j, l);
    }
    *at = LEASE_SETTLED;
    struct worker *w = worker_find(q, l->worker);
    remove_load(w, l, j, tile);
    ready_add_worker(q, w);
    if (--l->unsettled == 0)
        retire_lease(q, l);
}

/* Searches only tiles that were leased twice. */
bool lease_elsewhere(const struct job_entry *j, const struct lease *but, uint32_t tile)
{
    if (!tile_is_shared(&j->tiles, tile))
        return false;
    for (const struct lease *l = j->leases; l; l = l->job_next)
        if (lease_is_rival(l, but, tile))
            return true;
    return false;
}

/* One line of a job is followed until it advances. */
static void note_interruption(struct job_entry *j, const struct lease *l, uint32_t tile,
                              uint32_t threads)
{
    struct queue_interruptions *x = &j->interruptions;
    if (!j->has_lines || lease_unsaved_ns(l, j) <= 0 ||
        l->tile[tile - l->first_tile] != LEASE_PENDING || tile != lease_first_pending(l) ||
        lease_elsewhere(j, l, tile))
        return;
    const uint32_t line = l->first / j->column_count;
    if (x->count == 0 || tile_get(&j->tiles, x->tile) == TILE_DONE)
        *x = (struct queue_interruptions){.tile = tile, .line = line};
    if (x->tile != tile || x->line != line)
        return;
    x->count++;
    x->longest_ns = fmax(x->longest_ns, lease_unsaved_ns(l, j) / fmin(l->pending, threads));
    x->needed_ns = fmax(x->needed_ns, l->tile_ns / j->column_count);
}

static void release_tile(struct queue *q, struct job_entry *j, const struct lease *l, uint32_t tile)
{
    ready_note_work(q);
    note_interruption(j, l, tile, worker_find(q, l->worker)->threads);
    if (l->flags & WIRE_LEASE_VERIFY) {
        verify_list_release(q, j, tile, l->worker);
    } else if (l->count) {
        struct split_tile *s = piece_find_tile(j, tile);
        struct piece *p = s ? piece_find(s, l->first, l->count) : NULL;
        if (p && piece_can(p, PIECE_RELEASE) && !lease_elsewhere(j, l, tile))
            piece_event(q, s, p, PIECE_RELEASE);
    } else if (tile_get(&j->tiles, tile) == TILE_LEASED && !lease_elsewhere(j, l, tile)) {
        job_tile_event(q, j, tile, TILE_RELEASE);
    }
}

void lease_release_tile(struct queue *q, struct lease *l, uint32_t tile)
{
    release_tile(q, job_find(q, l->job), l, tile);
    lease_settle(q, l, tile);
}

void lease_recall_tile(struct queue *q, struct lease *l, uint32_t tile)
{
    const struct worker *w = worker_find(q, l->worker);
    if (l->count) /* DROP would also end the worker's other pieces of this tile */
        action_release(q, w, l->token);
    else
        action_drop(q, w, l->job, tile, 1);
    lease_release_tile(q, l, tile);
}

void lease_end(struct queue *q, struct lease *l)
{
    struct job_entry *j = job_find(q, l->job);
    struct worker *w = worker_find(q, l->worker);
    for (uint32_t i = 0; j && i < l->tile_count; i++) {
        uint8_t state = l->tile[i] & ~LEASE_CLAIMED;
        l->tile[i] = state;
        if (state == LEASE_SETTLED)
            continue;
        remove_load(w, l, j, l->first_tile + i);
        if (state == LEASE_PENDING)
            release_tile(q, j, l, l->first_tile + i);
    }
    ready_add_worker(q, w);
    retire_lease(q, l);
}

void lease_free_all(struct queue *q)
{
    for (size_t i = 0; i < QUEUE_BUCKETS; i++) {
        while (q->leases[i]) {
            struct lease *l = q->leases[i];
            q->leases[i] = l->hash_next;
            free(l);
        }
    }
}
