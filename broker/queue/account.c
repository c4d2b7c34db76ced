/* See account.h. */
#include "broker/queue/account.h"

#include "broker/queue/piece.h"
#include "broker/queue/speed.h"

#include <math.h>

enum {
    WORKER_SMOOTH_MS = 1000,
    THROUGHPUT_SMOOTH_MS = 3000,
    RESULTS_SMOOTH_MS = 10000,
    LEASE_RESULTS = 4, /* over which a lease's cost per tile is smoothed */
    ROUNDING_NS = 500, /* workers round a tile's time down to whole microseconds */
};

/* A tile's first points may be its most expensive, so less progress than this counts as this. */
#define LEAST_PROGRESS 0.25

/* A rate of progress is measured over at least this much processor time, and over at least this
 * part of the time that the lease has used. */
#define INTERVAL_NS   0.5e9
#define INTERVAL_PART 0.125

/* Advances the clock of the worker's threads, and counts those that have a tile from now on. */
static void count_running(const struct queue *q, struct worker *w)
{
    w->thread_ms += w->running * (q->now_ms - w->running_ms);
    w->running_ms = q->now_ms;
    uint32_t tiles = 0;
    for (const struct lease *l = w->last; l && tiles < w->threads; l = l->prev)
        tiles += lease_count_tasks(l, l->pending);
    w->running = w->is_suspended ? 0 : tiles < w->threads ? tiles : w->threads;
}

/* Shares count costs, so that a job does not pay for having tiles on a slow worker. */
static void update_charges(struct queue *q, struct job_entry *j, struct lease *l, double used_ns)
{
    double started_ns = lease_started_ns(l);
    double reserved_ns = l->ended ? 0 : l->pending * l->tile_ns - started_ns;
    const double slowness = worker_slowness(worker_find(q, l->worker));
    l->reserved_ns = reserved_ns > 0 ? reserved_ns : 0;
    j->cpu_ns += used_ns;
    j->is_served |= used_ns > 0;
    share_note_recent(q, j, used_ns / slowness);
    share_charge(q, j, used_ns / slowness, l->reserved_ns / slowness - l->charged_ns);
    l->charged_ns = l->reserved_ns / slowness;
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
    affinity_charge(w, l->job, ns);
    if (!l->adopted)
        meter_add(&w->processor, q->now_ms, ns, WORKER_SMOOTH_MS);
    return ns;
}

/* The time of work that continues from a checkpoint covers an unknown part of its points. */
static bool is_continued(const struct job_entry *j, uint32_t tile)
{
    const struct split_tile *s = j->split_count > 0 ? piece_find_tile(j, tile) : NULL;
    return s && s->is_continued;
}

void account_reserve(struct queue *q, struct job_entry *j, struct lease *l)
{
    count_running(q, worker_find(q, l->worker));
    update_charges(q, j, l, 0);
}

/* The worker will never report the processor time that a dropped task has had since its last
 * report. That time must not count as time without a processor, or an idle worker would stay
 * "starved". */
void account_drop(struct queue *q, struct job_entry *j, struct lease *l)
{
    struct worker *w = worker_find(q, l->worker);
    const uint32_t running = w->running;
    account_reserve(q, j, l);
    const int64_t from_ms = w->thread.from_ms + q->now_ms - l->reported_ms;
    if (w->running < running)
        w->thread.from_ms = from_ms < w->thread_ms ? from_ms : w->thread_ms;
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
    w->results.fresh += !l->adopted;
    if (l->pending < w->threads)
        count_running(q, w);
    double reported_ns = result->result.solve_us * 1e3 + ROUNDING_NS;
    double ns = limit_ns(q, w, l, reported_ns);
    const bool is_bisected = l->count && (l->is_suspect || j->piece_points <= 0);
    if (j->costs && !l->adopted && !is_bisected && !is_continued(j, result->result.tile))
        speed_note_result(q, j, l, result->result.tile, ns * lease_count_parts(l, j));
    l->tile_ns += (ns - l->tile_ns) / (l->results == 0 ? 1 : LEASE_RESULTS);
    l->results++;
    j->lost_ns = 0;
    j->overtaking.is_withdrawn = false;
    if (l->long_tiles > 0 && reported_ns >= WIRE_LONG_MS * 1e6)
        l->long_tiles--;
    j->is_cost_known |= !l->adopted;
    l->results_ns = limit_ns(q, w, l, l->results_ns + ns);
    update_charges(q, j, l, count_use(q, w, l, l->results_ns));
}

/* Measures the cost of further points. The time before the first progress is left out: it may be a
 * setup, which says nothing about them. */
static void measure_rate(struct lease *l)
{
    const double position = lease_position(l), ns = l->cpu_ms * 1e6;
    if (l->mark_points > 0 && position >= l->mark_points && ns >= l->mark_ns) {
        if (position == l->mark_points || ns - l->mark_ns < fmax(INTERVAL_NS, INTERVAL_PART * ns))
            return;
        l->point_ns = (ns - l->mark_ns) / (position - l->mark_points);
    }
    l->mark_points = position;
    l->mark_ns = ns;
}

/* The reports of an adopted lease may include tiles that the broker does not know about. If they
 * cannot, the lease is treated as if it had been sent when its work began. */
static void backdate_adopted(struct lease *l)
{
    if (!l->adopted || l->results > 0 || (l->count == 0 && l->points_done > 0))
        return;
    l->adopted = false;
    l->out_ms -= l->cpu_ms;
    l->used_ns = l->cpu_ms * 1e6;
}

/* Returns the cost of a tile in progress. Until its rate is measured, that is the lease's estimate
 * within the bounds that its progress sets. Without any progress there is only a lower bound. */
static double extrapolate_tile_ns(const struct worker *w, const struct lease *l)
{
    const double started_ns = lease_started_ns(l), solved = lease_solved_points(l);
    const double tiles = solved * l->pending / (double)l->pending_points;
    const uint32_t running = lease_count_tiles(l, w->threads);
    if (l->point_ns > 0 && started_ns > lease_count_tasks(l, running) * INTERVAL_NS)
        return (started_ns + l->point_ns * lease_unsolved_points(l)) / l->pending;
    if (tiles <= 0)
        return fmax(l->tile_ns, started_ns / running);
    const double least_ns = started_ns / fmax(tiles, LEAST_PROGRESS);
    return fmax(l->pending == 1 ? fmin(l->tile_ns, started_ns / tiles) : l->tile_ns, least_ns);
}

void account_progress(struct queue *q, struct job_entry *j, struct worker *w, struct lease *l)
{
    backdate_adopted(l);
    measure_rate(l);
    if (l->adopted || l->pending == 0)
        return;
    j->is_cost_known |= l->point_ns > 0;
    double ns = count_use(q, w, l, limit_ns(q, w, l, l->cpu_ms * 1e6));
    double tile_ns = extrapolate_tile_ns(w, l);
    const uint32_t tile = lease_first_pending(l);
    const bool is_new = tile_ns != l->tile_ns && tile_ns > 0, is_partial = is_continued(j, tile);
    if (is_new)
        l->tile_ns = tile_ns;
    const double parts = lease_count_parts(l, j) * lease_count_joined(l) / lease_count_width(l);
    if (j->costs && l->point_ns > 0)
        speed_note_progress(q, j, l, tile,
                            is_partial ? l->point_ns * job_points_in(j, tile) : l->tile_ns * parts);
    else if (j->costs && is_new && !l->count && !is_partial)
        speed_note_progress(q, j, l, tile, tile_ns * parts);
    update_charges(q, j, l, ns);
}

void account_heartbeat(struct queue *q, struct worker *w)
{
    count_running(q, w);
    meter_add(&w->thread, w->thread_ms, 0, THROUGHPUT_SMOOTH_MS * fmax(w->running, 1));
    meter_add(&w->results, w->thread_ms, 0, (double)RESULTS_SMOOTH_MS * w->threads);
}
