/* See account.h. */
#include "broker/queue/account.h"

#include <math.h>

enum {
    WORKER_SMOOTH_MS = 1000,
    THROUGHPUT_SMOOTH_MS = 3000,
    SLOWNESS_RESULTS = 32, /* over which a worker's slowness is smoothed */
    LEASE_RESULTS = 4,     /* over which a lease's cost per tile is smoothed */
    ROUNDING_NS = 500,     /* workers round a tile's time down to whole microseconds */
};

/* A tile's first points may be its most expensive, so less progress than this counts as this. */
#define LEAST_PROGRESS 0.25

/* Advances the clock of the worker's threads, and counts those that have a tile from now on. */
static void count_running(const struct queue *q, struct worker *w)
{
    w->thread_ms += w->running * (q->now_ms - w->running_ms);
    w->running_ms = q->now_ms;
    uint32_t tiles = 0;
    for (const struct lease *l = w->last; l && tiles < w->threads; l = l->prev)
        tiles += l->pending;
    w->running = tiles < w->threads ? tiles : w->threads;
}

static void update_charges(struct queue *q, struct job_entry *j, struct lease *l, double used_ns)
{
    double started_ns = l->used_ns - l->results_ns;
    double reserved_ns = l->ended ? 0 : l->pending * l->tile_ns - started_ns;
    reserved_ns = reserved_ns > 0 ? reserved_ns : 0;
    j->is_served |= used_ns > 0;
    share_charge(q, j, used_ns, reserved_ns - l->reserved_ns);
    l->reserved_ns = reserved_ns;
}

static double limit_ns(const struct queue *q, const struct worker *w, const struct lease *l,
                       double ns)
{
    double most_ns = (double)(q->now_ms - l->out_ms + 1) * 1e6 * w->threads;
    return ns < most_ns ? ns : most_ns;
}

/* Raises the lease's used time to total_ns, and returns the increase. */
static double count_use(struct queue *q, struct worker *w, struct lease *l, double total_ns)
{
    double ns = total_ns - l->used_ns;
    l->reported_ms = q->now_ms;
    if (ns <= 0)
        return 0;
    l->used_ns = total_ns;
    meter_add(&q->throughput, q->now_ms, ns, THROUGHPUT_SMOOTH_MS);
    w->thread.fresh += ns;
    if (!l->adopted)
        meter_add(&w->processor, q->now_ms, ns, WORKER_SMOOTH_MS);
    return ns;
}

static void learn_cost(struct job_entry *j, struct worker *w, uint32_t tile, double ns)
{
    if (cost_map_is_measured(j->costs)) {
        w->actual_ns += (ns - w->actual_ns) / SLOWNESS_RESULTS;
        w->expected_ns += (cost_map_tile_ns(j->costs, tile) - w->expected_ns) / SLOWNESS_RESULTS;
    }
    cost_map_note_cost(j->costs, tile, ns);
}

void account_reserve(struct queue *q, struct job_entry *j, struct lease *l)
{
    count_running(q, worker_find(q, l->worker));
    update_charges(q, j, l, 0);
}

void account_result(struct queue *q, struct job_entry *j, struct worker *w, struct lease *l,
                    const struct wire_msg *result)
{
    if (l->adopted) /* it is unknown when it began, and how much was solved before */
        worker_count_from(w, q->now_ms);
    else
        meter_add(&w->points, q->now_ms, result->result.count, WORKER_SMOOTH_MS);
    if (l->ended)
        return;
    if (l->pending < w->threads)
        count_running(q, w);
    double reported_ns = result->result.solve_us * 1e3 + ROUNDING_NS;
    double ns = limit_ns(q, w, l, reported_ns);
    if (j->costs && !l->count && !l->adopted)
        learn_cost(j, w, result->result.tile, ns);
    l->tile_ns += (ns - l->tile_ns) / (l->results == 0 ? 1 : LEASE_RESULTS);
    l->results++;
    j->lost_ns = 0;
    l->results_ns = limit_ns(q, w, l, l->results_ns + ns);
    update_charges(q, j, l, count_use(q, w, l, l->results_ns));
}

/* Returns the solved points of the pending tiles, in tiles. */
static double count_solved_tiles(const struct lease *l)
{
    uint64_t arrived = l->points - l->pending_points;
    if (l->points_done <= arrived)
        return 0;
    return (double)(l->points_done - arrived) * l->pending / (double)l->pending_points;
}

/* Returns the cost of a tile in progress: the lease's estimate, within the bounds that its progress
 * sets. Without a solved point there is only a lower bound. */
static double extrapolate_tile_ns(const struct worker *w, const struct lease *l)
{
    const double started_ns = l->used_ns - l->results_ns, tiles = count_solved_tiles(l);
    const uint32_t running = l->pending < w->threads ? l->pending : w->threads;
    if (tiles <= 0)
        return fmax(l->tile_ns, started_ns / running);
    const double least_ns = started_ns / fmax(tiles, LEAST_PROGRESS);
    return fmax(l->pending == 1 ? fmin(l->tile_ns, started_ns / tiles) : l->tile_ns, least_ns);
}

void account_progress(struct queue *q, struct job_entry *j, struct worker *w, struct lease *l)
{
    if (l->adopted || l->pending == 0)
        return;
    double ns = count_use(q, w, l, limit_ns(q, w, l, l->cpu_ms * 1e6));
    double tile_ns = extrapolate_tile_ns(w, l);
    if (tile_ns != l->tile_ns && tile_ns > 0) {
        l->tile_ns = tile_ns;
        if (j->costs && !l->count)
            cost_map_note_progress(j->costs, lease_first_pending(l), tile_ns);
    }
    update_charges(q, j, l, ns);
}

void account_heartbeat(struct queue *q, struct worker *w)
{
    count_running(q, w);
    meter_add(&w->thread, w->thread_ms, 0, (double)THROUGHPUT_SMOOTH_MS * w->threads);
}
