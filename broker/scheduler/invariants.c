#include "broker/scheduler/internal.h"

#include <math.h>
#include <string.h>

const struct queue_table_view *scheduler_table_view(enum queue_table table)
{
    static const struct queue_table_view *const views[] = {
        [QUEUE_TILES] = &tile_view,
        [QUEUE_PIECES] = &piece_view,
        [QUEUE_WORKERS] = &worker_view,
        [QUEUE_JOBS] = &job_view,
    };
    return views[table];
}

static void check_pieces(const struct job_entry *j, const struct split_tile *s)
{
    uint32_t in_state[PIECE_FAILED + 1] = {0}, points = 0, leased = 0;
    for (size_t i = 0; i < s->piece_count; i++) {
        in_state[s->pieces[i].state] += s->pieces[i].count;
        points += s->pieces[i].count;
    }
    for (const struct lease *l = j->leases; l; l = l->job_next) {
        if (l->first_tile != s->tile || l->pending == 0 || l->count == 0)
            continue;
        const struct lease *rival = l->job_next;
        while (rival && !lease_is_rival(rival, l, s->tile))
            rival = rival->job_next;
        assert(!rival || (tile_is_shared(&j->tiles, s->tile) && !l->is_suspect));
        leased += rival ? 0 : l->count;
    }
    assert(in_state[PIECE_OPEN] == s->open_points && in_state[PIECE_LEASED] == leased);
    if (tile_get(&j->tiles, s->tile) == TILE_CUT)
        assert(points == job_points_in(j, s->tile) && in_state[PIECE_STORED] == s->stored_points);
    else
        assert(s->open_points + leased == 0);
}

static void check_job(const struct queue *q, const struct job_entry *j)
{
    uint32_t in_state[TILE_CUT + 1] = {0}, leases = 0, holders = 0;
    uint64_t done = 0;
    double reserved_ns = 0;
    uint8_t *held AUTO_FREE = mem_alloc(j->tiles.count, 1);
    for (size_t i = 0; i < q->worker_count; i++) {
        bool holds = false;
        for (const struct lease *l = q->workers[i]->first; l; l = l->next) {
            if (l->job != j->id)
                continue;
            holds = true;
            leases++;
            for (uint32_t k = 0; k < l->tile_count; k++)
                if (l->tile[k] == LEASE_PENDING && !(l->flags & WIRE_LEASE_VERIFY) &&
                    held[l->first_tile + k] < 255)
                    held[l->first_tile + k]++;
        }
        holders += holds;
    }
    for (uint32_t t = 0; t < j->tiles.count; t++) {
        enum tile_state state = tile_get(&j->tiles, t);
        in_state[state]++;
        assert(state != TILE_OPEN || t >= j->tiles.open_from);
        if (state == TILE_DONE)
            done += job_points_in(j, t);
        if (state == TILE_LEASED)
            assert(held[t] > 0);
        if (state == TILE_OPEN || state == TILE_HELD || state == TILE_DONE)
            assert(held[t] == 0);
        if (held[t] > 1 && state == TILE_LEASED)
            assert(tile_is_shared(&j->tiles, t));
    }
    for (int s = 0; s <= TILE_CUT; s++)
        assert(in_state[s] == j->tiles.in_state[s]);
    assert(leases == j->lease_count && holders == j->holders);
    for (const struct lease *l = j->leases; l; l = l->job_next, leases--) {
        assert(l->job == j->id && !l->ended && l->priority == j->priority);
        reserved_ns += l->charged_ns;
        assert(!l->job_next || l->job_next->job_prev == l);
    }
    assert(leases == 0 && fabs(reserved_ns - j->service.reserved_ns) < 1e3);
    assert(done == j->points_done);
    for (size_t i = 0; i < j->split_count; i++)
        check_pieces(j, &j->split_tiles[i]);
    assert(j->frontier <= j->frontier_asked && j->frontier_asked <= j->tiles.count);
    if (j->state == JOB_FINISHING || j->state == JOB_DONE)
        assert(in_state[TILE_DONE] == j->tiles.count);
    if (j->state == JOB_FAILED || j->state == JOB_CANCELLED)
        assert(leases == 0);
}

static void check_worker(const struct queue *q, const struct worker *w)
{
    uint64_t bytes = 0, points = 0;
    uint32_t leases = 0, tiles = 0;
    for (const struct lease *l = w->first; l; l = l->next) {
        const struct job_entry *j = job_find(q, l->job);
        uint32_t pending = 0, unsettled = 0;
        uint64_t pending_points = 0;
        assert(j && !l->ended && l->worker == w->number);
        leases++;
        for (uint32_t k = 0; k < l->tile_count; k++) {
            assert(l->tile[k] <= LEASE_ARRIVED);
            pending += l->tile[k] == LEASE_PENDING;
            if (l->tile[k] == LEASE_SETTLED)
                continue;
            unsettled++;
            tiles++;
            uint64_t n = l->count ? l->count : job_points_in(j, l->first_tile + k);
            points += n;
            bytes += n * j->point_bytes;
            pending_points += l->tile[k] == LEASE_PENDING ? n : 0;
        }
        assert(pending == l->pending && unsettled == l->unsettled && unsettled > 0);
        assert(pending_points == l->pending_points);
    }
    assert(leases == w->lease_count && bytes == w->bytes_in_hand && points == w->points_in_hand);
    assert(w->host_id == 0 || strcmp(host_name(q, w->host_id), w->host) == 0);
    assert(tiles == w->tiles_in_hand);
    if (w->state == WORKER_GONE)
        assert(leases == 0);
    assert(w->unsettled >= w->in_storage);
}

/* Checks that all tiles whose acknowledgement waits are durable. */
static void check_acks(const struct queue *q, const struct worker *w)
{
    assert(w->ack_count == 0 || w->state != WORKER_GONE);
    for (unsigned i = 0; i < w->ack_count; i++) {
        const struct wire_tiles *run = &w->acks[i];
        const struct job_entry *j = job_find(q, run->job);
        assert(j && run->tile_count > 0);
        for (uint32_t k = 0; k < run->tile_count; k++)
            assert(tile_get(&j->tiles, run->first_tile + k) == TILE_DONE);
    }
}

static bool may_have(const struct queue *q, const struct worker *w)
{
    for (size_t i = 0; i < q->job_count; i++) {
        const struct job_entry *j = q->jobs[i];
        struct split_tile *s;
        if (!job_is_live(j) || !worker_can_work(w, j->id))
            continue;
        if (piece_find_open(q, j, w, &s))
            return true;
        for (uint32_t t = 0; t < j->frontier; t++)
            if (tile_get(&j->tiles, t) == TILE_OPEN)
                return true;
    }
    return false;
}

static bool awaits_frontier(const struct queue *q)
{
    const struct job_entry *first = ready_first_job(q);
    return q->turn_waits && first && job_awaits_frontier(first);
}

/* Checks that no worker is idle while there is work for it, and that each is in the right list. */
static void check_ready_workers(const struct queue *q)
{
    size_t in_line[READY_LISTS] = {0};
    bool rest =
        !q->work_appeared && q->idle_left == 0 && !q->ready_first[READY_SOON] && !q->stalled;
    for (size_t i = 0; i < q->worker_count; i++) {
        const struct worker *w = q->workers[i];
        in_line[w->ready_list]++;
        assert(w->state != WORKER_GONE || (w->ready_list == READY_NONE && w->due_at == 0));
        assert(w->state == WORKER_GONE || w->due_at > 0);
        assert(w->due_at == 0 || q->timers.items[w->due_at - 1] == w);
        if (!rest || w->state != WORKER_UP || w->paused || w->hold_bytes == 0)
            continue;
        assert(w->ready_list == READY_IDLE || w->lease_count > 0);
        assert(w->ready_list != READY_IDLE || awaits_frontier(q) || !may_have(q, w));
    }
    heap_check(&q->timers);
    for (enum ready_list line = READY_SOON; line < READY_LISTS; line++)
        assert(in_line[line] == q->ready_count[line]);
}

/* Checks that all jobs with open tiles are ready, and in order. */
static void check_ready_jobs(const struct queue *q)
{
    size_t offered = 0, in_pieces = 0, waiting = 0;
    for (size_t i = 0; i < q->job_count; i++) {
        const struct job_entry *j = q->jobs[i];
        bool open = j->tiles.in_state[TILE_CUT] > 0;
        for (uint32_t t = 0; t < j->frontier && !open; t++)
            open = tile_get(&j->tiles, t) == TILE_OPEN;
        assert(j->ready_at == 0 ||
               (job_is_live(j) && j->share->ready_jobs.items[j->ready_at - 1] == j));
        assert(j->priority == j->share->priority);
        assert(j->ready_at > 0 || !job_is_live(j) || !open);
        assert(j->has_pieces == (job_is_live(j) && j->tiles.in_state[TILE_CUT] > 0));
        offered += j->ready_at > 0;
        in_pieces += j->has_pieces;
        for (size_t k = 0; k < j->verify_count; k++)
            waiting += j->verify_list[k].worker == 0;
    }
    for (const struct share *s = q->shares; s; s = s->next) {
        assert(s->jobs && (s->ready_at > 0) == (s->ready_jobs.count > 0));
        offered -= s->ready_jobs.count;
        heap_check(&s->ready_jobs);
    }
    assert(offered == 0 && in_pieces == q->jobs_in_pieces);
    assert(waiting == q->verify_open);
    heap_check(&q->ready_shares);
}

void scheduler_check(const struct queue *q)
{
    uint64_t sum = 0, in_storage = 0;
    size_t results = 0, up = 0, leases = 0, waiting = 0;
    for (const struct worker *w = q->waiting_first; w; w = w->waiting_next)
        waiting++;
    for (size_t i = 0; i < q->worker_count; i++) {
        const struct worker *w = q->workers[i];
        check_worker(q, w);
        check_acks(q, w);
        sum += window_in_use(w);
        up += w->state != WORKER_GONE;
        in_storage += w->in_storage;
        results += w->results_in_storage;
        leases += w->lease_count;
        waiting -= w->waits_for_window;
    }
    assert(waiting == 0);
    assert(sum == q->granted_sum && up == q->workers_up && in_storage == q->in_storage);
    assert(leases == q->lease_count && results == q->results_in_storage);
    check_ready_workers(q);
    check_ready_jobs(q);
    for (size_t i = 0; i < q->job_count; i++)
        check_job(q, q->jobs[i]);
}
