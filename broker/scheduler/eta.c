/* Estimates when a job will end, from the remaining cost of all jobs and the queue's throughput.
 *
 * The queue is treated as ideal processor sharing. Before a job with remaining cost R ends, the
 * workers solve all jobs of higher priority; up to R of each job in the same share, which makes W
 * for that share; and up to W of each other share of the same priority. The estimate assumes that
 * no job arrives, that the workers stay, and that every worker can solve every job. */
#include "broker/scheduler/internal.h"

#include <math.h>

enum {
    MEASURED_MS = 200, /* of throughput, before the first estimate */
    SILENT_MS = 30000, /* without any work reported, after which there is no estimate */
};

static double smaller(double a, double b)
{
    return a < b ? a : b;
}

/* Tiles in progress have had part of their time, but are never taken to be finished. */
static double remaining_ns(const struct job_entry *j)
{
    uint32_t tiles = j->tiles.count - j->tiles.in_state[TILE_DONE];
    double ns = j->costs ? cost_map_left(j->costs).total_ns : tiles * job_tile_ns(j, 0);
    return ns - smaller(j->started_ns, 0.9 * ns);
}

/* Returns the remaining cost of a share's live jobs, counting at most most_ns of each. */
static double share_remaining_ns(const struct share *s, double most_ns)
{
    double ns = 0;
    for (const struct job_entry *j = s->jobs; j; j = j->share_next)
        ns += job_is_live(j) ? smaller(remaining_ns(j), most_ns) : 0;
    return ns;
}

static double work_until_end_ns(const struct queue *q, const struct job_entry *j)
{
    double own_ns = share_remaining_ns(j->share, remaining_ns(j)), ns = own_ns;
    for (const struct share *s = q->shares; s; s = s->next) {
        if (s->priority > j->priority)
            ns += share_remaining_ns(s, INFINITY);
        else if (s->priority == j->priority && s != j->share)
            ns += smaller(share_remaining_ns(s, INFINITY), own_ns);
    }
    return ns;
}

double eta_seconds(const struct queue *q, int64_t now_ms, const struct job_entry *j)
{
    const struct meter *throughput = &q->throughput;
    if (j->state != JOB_RUNNING || !j->costs || !cost_map_is_measured(j->costs) ||
        throughput->ms < MEASURED_MS || now_ms - throughput->from_ms >= SILENT_MS)
        return NAN;
    double seconds = work_until_end_ns(q, j) / meter_rate(throughput) * 1e-3;
    /* A tile runs on one thread, however many are idle. One in progress is half done on average. */
    double tile_s = cost_map_left(j->costs).largest_ns * 1e-9;
    if (j->tiles.in_state[TILE_OPEN] == 0)
        tile_s /= 2;
    return seconds > tile_s ? seconds : tile_s;
}
