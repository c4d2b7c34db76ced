/* See race.h. */
#include "broker/scheduler/race.h"

#include "broker/scheduler/internal.h"
#include "common/protocol/link.h"
#include <math.h>

/* A probe needs two heartbeats to report a rate, after it has prepared its job. */
constexpr int64_t PROBE_MS = 4000;

static bool is_probe(const struct queue *q, const struct lease *l)
{
    return lease_is_copy(l) && l->point_ns <= 0 && speed_is_unknown(worker_of_lease(q, l));
}

/* Without a measured rate, a lease that is out for long is expected to need as long again. So is
 * one whose progress has halted. */
static double forecast_ms(const struct queue *q, const struct lease *l)
{
    const double ms = 1000 * eta_lease_seconds(q, l);
    const int64_t out_ms = q->now_ms - l->out_ms;
    if (l->point_ns <= 0)
        return out_ms > 2 * q->config.lease_ms ? fmax(ms, (double)out_ms) : ms;
    const double halted_ms = lease_position(l) > l->mark_points ? 0 : l->cpu_ms - 1e-6 * l->mark_ns;
    return fmax(ms, halted_ms / worker_thread_share(worker_of_lease(q, l)));
}

/* Results that only wait for the network or the disk need no help. */
static bool is_delivering(const struct queue *q, const struct lease *l)
{
    const struct worker *w = worker_of_lease(q, l);
    return lease_is_solved(l) && (w->waits_for_window || w->unsettled > 0 || w->who_ms > 0 ||
                                  link_is_busy(w->inbound_ms, q->now_ms));
}

/* Adds the lease's tiles that may have other holders, and the last of its other tiles. */
static void add_holdings(const struct queue *q, struct lease *l, struct buf *holdings)
{
    const struct job_entry *j = job_find(q, l->job);
    if (l->pending == 0 || l->is_suspect || (l->flags & WIRE_LEASE_VERIFY) || !job_is_live(j))
        return;
    struct holding h = {.lease = l, .wait_ms = is_delivering(q, l) ? 0 : forecast_ms(q, l)};
    bool has_last = false;
    for (h.tile = l->first_tile + l->tile_count; h.tile-- > l->first_tile;) {
        if (!lease_is_pending(l, h.tile) ||
            tile_get(&j->tiles, h.tile) != (l->count > 0 ? TILE_CUT : TILE_LEASED))
            continue;
        const bool is_shared = tile_is_shared(&j->tiles, h.tile);
        if (is_shared || !has_last)
            buf_add(holdings, &h, sizeof h);
        has_last |= !is_shared;
        if (j->tiles.shared == nullptr)
            return;
    }
}

static int compare_points(const struct holding *a, const struct holding *b)
{
    if (a->lease->job != b->lease->job)
        return race_compare(a->lease->job, b->lease->job);
    return a->tile != b->tile ? race_compare(a->tile, b->tile)
                              : race_compare(a->lease->first, b->lease->first);
}

static int compare_holdings(const void *x, const void *y)
{
    const struct holding *a = x, *b = y;
    const int order = compare_points(a, b);
    return order != 0 ? order : race_compare(a->lease->worker, b->lease->worker);
}

static int compare_races(const void *x, const void *y)
{
    const struct race *a = x, *b = y;
    const int order = race_compare(b->wait_ms, a->wait_ms);
    return order != 0 ? order : compare_points(&a->leader, &b->leader);
}

static struct holding choose_leader(const struct queue *q, const struct holding *h, size_t count)
{
    struct holding leader = h[0];
    for (size_t i = 1; i < count; i++) {
        const int order = is_probe(q, h[i].lease) - is_probe(q, leader.lease);
        if (order < 0 || (order == 0 && h[i].wait_ms < leader.wait_ms))
            leader = h[i];
    }
    return leader;
}

static double measure_advance(const struct queue *q, const struct lease *l)
{
    return lease_started_ns(l) / worker_slowness(worker_of_lease(q, l));
}

/* The most advanced holder is never replaced, so the tile ends even if no forecast is right. Nor is
 * a probe, before it has had the time to report a rate. */
static struct lease *choose_slowest(const struct queue *q, const struct holding *h, size_t count)
{
    const struct lease *advanced = h[0].lease;
    struct lease *slowest = nullptr;
    for (size_t i = 1; i < count; i++)
        if (measure_advance(q, h[i].lease) > measure_advance(q, advanced))
            advanced = h[i].lease;
    for (size_t i = 0; i < count; i++) {
        struct lease *l = h[i].lease;
        if (l == advanced || (is_probe(q, l) && q->now_ms - l->out_ms < PROBE_MS))
            continue;
        if (slowest == nullptr ||
            speed_is_greater(worker_of_lease(q, slowest), worker_of_lease(q, l)))
            slowest = l;
    }
    return slowest;
}

/* Compares a holder with the leader once both have a rate. Returns whether it has been taken back
 * for being behind. An original stays as a reserve, unless it takes turns with other long tasks. */
static bool judge_holder(struct queue *q, struct holding leader, struct holding h)
{
    struct lease *copy = lease_is_copy(h.lease) ? h.lease : leader.lease;
    if (h.lease == leader.lease || h.lease->point_ns <= 0 || leader.lease->point_ns <= 0)
        return false;
    if (!copy->has_raced)
        speed_note_race(q, job_find(q, copy->job), copy == h.lease ? leader.lease : h.lease, copy);
    copy->has_raced = true;
    const struct worker *w = worker_of_lease(q, h.lease);
    if ((!lease_is_copy(h.lease) && worker_count_long(w) <= w->threads) || leader.wait_ms <= 0)
        return false;
    leader.lease->beaten_yield = fmax(leader.lease->beaten_yield, speed_get_yield(w));
    lease_recall_tile(q, h.lease, h.tile);
    return true;
}

static struct race review_race(struct queue *q, struct holding *h, size_t count)
{
    struct race r = {.leader = choose_leader(q, h, count)};
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        if (judge_holder(q, r.leader, h[i]))
            continue;
        *(is_probe(q, h[i].lease) ? &r.probes : &r.holders) += 1;
        h[kept++] = h[i];
    }
    r.slowest = choose_slowest(q, h, kept);
    r.wait_ms = r.leader.wait_ms;
    return r;
}

struct races race_review_all(struct queue *q)
{
    struct buf holdings AUTO_FINI = {};
    for (size_t i = 0; i < q->worker_count; i++)
        for (struct lease *l = q->workers[i]->first; l != nullptr; l = l->next)
            add_holdings(q, l, &holdings);
    struct holding *h = (void *)holdings.data;
    const size_t count = holdings.len / sizeof *h;
    struct races races = {.list = mem_alloc(count + 1, sizeof *races.list)};
    if (count > 0)
        qsort(h, count, sizeof *h, compare_holdings);
    for (size_t first = 0, end = 0; first < count; first = end) {
        while (end < count && compare_points(&h[first], &h[end]) == 0)
            end++;
        races.list[races.count++] = review_race(q, h + first, end - first);
    }
    qsort(races.list, races.count, sizeof *races.list, compare_races);
    return races;
}

bool race_has_rival_within(const struct queue *q, const struct job_entry *j, const struct lease *l,
                           double ms)
{
    const uint32_t tile = lease_first_pending(l);
    if (!tile_is_shared(&j->tiles, tile))
        return false;
    for (const struct lease *other = j->leases; other != nullptr; other = other->job_next)
        if (lease_is_rival(other, l, tile) && other->point_ns > 0 && forecast_ms(q, other) < ms)
            return true;
    return false;
}

bool race_is_behind(const struct queue *q, const struct job_entry *j, const struct lease *l)
{
    return race_has_rival_within(q, j, l, forecast_ms(q, l));
}
