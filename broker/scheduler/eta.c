/* Estimates when a job will end: the later of the time in which all workers together solve its
 * remaining cost, and the time at which its last present lease ends.
 *
 * For the first time the queue is treated as ideal processor sharing at the measured throughput.
 * Before a job's remaining cost R is given out, the workers solve all jobs of higher priority; up
 * to R of each job in the same share, which makes W for that share; and up to W of each other share
 * of the same priority. The estimate assumes that no job arrives, that the workers stay, and that
 * every worker can solve every job. The forecast of a lease counts the processor time of its own
 * worker, and all sums over workers count costs (broker/queue/speed.h). */
#include "broker/scheduler/internal.h"

#include "common/base/extremes.h"
#include <math.h>

enum {
    MEASURED_MS = 200, /* of throughput, before the first estimate */
    SILENT_MS = 30000, /* without any work reported, after which there is no estimate */
    REPORT_MS = 1000,  /* between heartbeats: the most by which progress is extrapolated */
    FEW_TILES = 16,    /* of a lease, up to which they are estimated one by one */
    TAKEOVER_GAIN = 4, /* in speed, at which straggler.c certainly copies a lease */
};

/* The part of their used time that tiles still need once they exceed their estimate. */
#define OVERDUE_PART 0.03

/* Returns the cost of the job's tiles that no worker has. */
static double remaining_ns(const struct job_entry *j)
{
    if (j->costs)
        return cost_map_left(j->costs).total_ns + piece_open_ns(j);
    return (j->tiles.in_state[TILE_OPEN] + j->tiles.in_state[TILE_HELD]) * job_tile_ns(j, 0) +
           piece_open_ns(j);
}

/* Returns the remaining cost of a share's live jobs, counting at most most_ns of each. */
static double share_remaining_ns(const struct share *s, double most_ns)
{
    double ns = 0;
    for (const struct job_entry *j = s->jobs; j; j = j->share_next)
        ns += job_is_live(j) ? find_lesser(remaining_ns(j), most_ns) : 0;
    return ns;
}

static double work_until_end_ns(const struct queue *q, const struct job_entry *j)
{
    double own_ns = share_remaining_ns(j->share, remaining_ns(j)), ns = own_ns;
    for (const struct share *s = q->shares; s; s = s->next) {
        if (s->priority > j->priority)
            ns += share_remaining_ns(s, INFINITY);
        else if (s->priority == j->priority && s != j->share)
            ns += find_lesser(share_remaining_ns(s, INFINITY), own_ns);
    }
    return ns;
}

/* Returns the cost of the lease's pending tiles, including what they have used. The cost map may
 * have learnt much since the lease began, but a single tile's own progress is the better guide. */
static struct cost_left estimate_pending(const struct queue *q, const struct lease *l)
{
    if (l->pending > FEW_TILES || l->point_ns > 0 || (l->tile_count == 1 && l->points_done > 0))
        return (struct cost_left){l->pending * l->tile_ns, l->tile_ns};
    const struct job_entry *j = job_find(q, l->job);
    const double factor = worker_slowness(worker_find(q, l->worker)) / lease_count_parts(l, j);
    struct cost_left cost = {0};
    for (uint32_t i = 0; l->pending > 0 && i < l->tile_count; i++) {
        double ns = l->tile[i] == LEASE_PENDING ? factor * job_tile_ns(j, l->first_tile + i) : 0;
        cost.total_ns += ns;
        cost.largest_ns = fmax(cost.largest_ns, ns);
    }
    return cost;
}

/* Returns the cost that the lease still has, if `running` of its tiles are in progress. */
static struct cost_left estimate_left(const struct queue *q, int64_t now_ms, const struct worker *w,
                                      const struct lease *l, uint32_t running)
{
    struct cost_left cost = estimate_pending(q, l);
    if (running == 0)
        return cost;
    double used_ns = lease_started_ns(l);
    int64_t known_ms = l->reported_ms;
    if (used_ns <= 0 && w->processor.from_ms > known_ms)
        known_ms = w->processor.from_ms; /* it may have waited for the worker's last result */
    used_ns += running * worker_thread_share(w) * 1e6 *
               find_lesser((double)(now_ms - known_ms), REPORT_MS);
    cost.total_ns = fmax(cost.total_ns - used_ns, OVERDUE_PART * used_ns);
    cost.largest_ns = find_lesser(cost.largest_ns - used_ns / running, cost.total_ns);
    return cost;
}

struct forecast {
    double left_ns, end_s;
};

/* The long tasks of a worker take turns (overtake.c), so each delays the given lease by no more
 * than the time that one of that lease's tasks still needs. */
static struct forecast forecast_turns(const struct queue *q, int64_t now_ms, const struct worker *w,
                                      const struct lease *lease)
{
    const double own_ns = estimate_left(q, now_ms, w, lease, lease->pending).total_ns;
    const double task_ns = own_ns / lease_count_tasks(lease, lease->pending);
    double work_ns = own_ns;
    for (const struct lease *l = w->first; l; l = l->next) {
        if (l->priority > lease->priority)
            work_ns += l->reserved_ns;
        else if (l != lease && l->priority == lease->priority)
            work_ns += find_lesser(l->reserved_ns, lease_count_unsolved(l) * task_ns);
    }
    const double thread_ns = fmax(work_ns / w->threads, task_ns);
    return (struct forecast){own_ns, thread_ns * 1e-9 / worker_thread_share(w)};
}

/* Otherwise a worker solves its leases in order, one tile on each thread. */
static struct forecast forecast_lease(const struct queue *q, int64_t now_ms,
                                      const struct lease *lease)
{
    const struct worker *w = worker_find(q, lease->worker);
    if (w->can_suspend && lease_count_long(lease) > 0 && worker_count_long(w) > w->threads)
        return forecast_turns(q, now_ms, w, lease);
    uint32_t idle = w->threads;
    double work_ns = 0;
    for (const struct lease *l = w->first;; l = l->next) {
        const uint32_t running = lease_count_tiles(l, idle);
        struct cost_left left = estimate_left(q, now_ms, w, l, running);
        if (lease_is_joint(l))
            left.largest_ns = left.total_ns;
        idle -= lease_count_tasks(l, running);
        work_ns += left.total_ns;
        if (l == lease) {
            double thread_ns = fmax(work_ns / w->threads, left.largest_ns);
            return (struct forecast){left.total_ns, thread_ns * 1e-9 / worker_thread_share(w)};
        }
    }
}

double eta_lease_seconds(const struct queue *q, const struct lease *l)
{
    return forecast_lease(q, q->now_ms, l).end_s;
}

static bool is_to_solve(const struct lease *l)
{
    return l->pending > 0 && !(l->flags & WIRE_LEASE_VERIFY);
}

/* Returns when another worker ends the lease's last tile; infinity if no other worker has it. */
static double rival_end_s(const struct queue *q, int64_t now_ms, const struct job_entry *j,
                          const struct lease *lease)
{
    double end_s = INFINITY;
    const uint32_t tile = lease_first_pending(lease);
    if (lease->pending > 1 || !tile_is_shared(&j->tiles, tile))
        return end_s;
    for (const struct lease *l = j->leases; l; l = l->job_next)
        if (lease_is_rival(l, lease, tile))
            end_s = find_lesser(end_s, forecast_lease(q, now_ms, l).end_s);
    return end_s;
}

/* A much faster worker will take over the leases of a slow one. Copies add no work. */
static struct forecast forecast_leases(const struct queue *q, int64_t now_ms,
                                       const struct job_entry *j)
{
    struct forecast all = {0};
    for (const struct lease *l = j->leases; l; l = l->job_next) {
        if (!is_to_solve(l))
            continue;
        const struct worker *w = worker_find(q, l->worker);
        struct forecast one = forecast_lease(q, now_ms, l);
        if (TAKEOVER_GAIN * speed_of_thread(w) < q->pool.fastest_thread)
            one.end_s *= speed_of_thread(w) / q->pool.fastest_thread;
        all.left_ns += lease_is_copy(l) ? 0 : one.left_ns / worker_slowness(w);
        if (one.end_s > all.end_s)
            all.end_s = fmax(all.end_s, find_lesser(one.end_s, rival_end_s(q, now_ms, j, l)));
    }
    return all;
}

/* On m threads, the largest tile delays the end by at most 1 - 1/m of its cost (Graham's bound for
 * list scheduling). Tiles that will be split do not. */
static double forecast_end_s(const struct queue *q, int64_t now_ms, const struct job_entry *j)
{
    const struct forecast leased = forecast_leases(q, now_ms, j);
    if (remaining_ns(j) <= 0)
        return fmax(leased.end_s, q->workers_up > 1 ? 1e-9 * leased.left_ns / q->pool.speed : 0);
    const double threads = meter_rate(&q->throughput) * 1e-6 / q->pool.slowness;
    const double largest_ns = j->piece_points > 0 ? 0 : cost_map_left(j->costs).largest_ns;
    const double delay_ns = largest_ns * fmax(1 - 1 / threads, 0);
    return fmax(((work_until_end_ns(q, j) + leased.left_ns) / threads + delay_ns) * 1e-9,
                leased.end_s);
}

/* Whether a tile has used up its estimate, and more than `seconds`, without a measured rate of
 * progress. Nothing is then known about its end. */
static bool has_overdue_tile(const struct job_entry *j, double seconds)
{
    for (const struct lease *l = j->leases; l; l = l->job_next)
        if (is_to_solve(l) && l->point_ns <= 0 && l->tile_ns > seconds * 1e9 &&
            lease_started_ns(l) >= l->tile_ns && lease_solved_points(l) <= 0)
            return true;
    return false;
}

double eta_seconds(const struct queue *q, int64_t now_ms, const struct job_entry *j)
{
    const struct meter *throughput = &q->throughput;
    if (j->state != JOB_RUNNING || !j->costs || !j->is_cost_known || throughput->ms < MEASURED_MS ||
        now_ms - throughput->from_ms >= SILENT_MS)
        return NAN;
    const double end_s = forecast_end_s(q, now_ms, j);
    return has_overdue_tile(j, fmax(end_s, REPORT_MS * 1e-3)) ? (double)NAN : end_s;
}
