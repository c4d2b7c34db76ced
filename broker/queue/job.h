#ifndef BROKER_QUEUE_JOB_H
#define BROKER_QUEUE_JOB_H

#include "broker/queue/cost_map.h"
#include "broker/queue/share.h"
#include "broker/queue/tile.h"
#include "common/base/search.h"

/* The jobs: their states, and what is counted of each. */

/* See broker/scheduler/overtake.c. */
struct job_overtaking {
    uint8_t backlog_ticks; /* consecutive ticks at which some of its work had no worker */
    bool is_withdrawn;     /* since its last result, a long task of it was taken from a worker */
};

/* The latest time of a job that has entered its cost map (speed.c). */
struct reference {
    uint32_t worker; /* that reported it; 0: there is none yet */
    bool is_alone;   /* no other worker has contributed to the map */
    double ratio;    /* of its cost to the map's */
    double variance[2]; /* of the difference between two residuals: of the sweep, of samples */
};

struct job_entry {
    uint32_t id;
    uint64_t uid;
    int32_t priority;
    enum job_state state;
    char reason[256];
    uint32_t row_count, column_count, row_blocks, column_blocks;
    uint32_t point_bytes;
    double point_cost_ns; /* as estimated from the job */
    double setup_ns;      /* for a worker to prepare the job, as last measured */
    bool bits_vary, reuses; /* see struct queue_job */
    bool cost_is_guess;   /* likewise */
    bool has_lines;       /* likewise */
    uint32_t lanes;       /* likewise */
    uint32_t joint_tiles; /* likewise, but at least 1 */
    bool is_lockstep;     /* as reported for the lease that was measured last */
    bool is_gathered;     /* tiles that were spread over threads have been taken back (split.c) */
    struct tile_table tiles;
    uint32_t frontier;       /* as it is durable: from there on only samples are leased */
    uint32_t frontier_asked; /* as it is to be */
    bool frontier_short;     /* a worker found nothing below it, and there are tiles beyond */
    int64_t hold_until_ms;   /* held tiles are released then; 0: none are held */
    uint64_t points_total, points_done, points_failed;
    uint64_t checkpoint_points; /* durable, but in no finished tile or piece */
    double cpu_ns; /* that workers have reported, including work that was discarded */
    uint32_t recomputed;
    struct lease *leases; /* active ones, newest first */
    uint32_t lease_count;
    uint32_t holders;               /* workers with an active lease */
    struct split_tile *split_tiles; /* piece.h */
    size_t split_count;
    double piece_points; /* as in the latest split_tile; 0: no tile has been split for its cost */
    struct verification *verify_list; /* verify_list.h */
    uint32_t *verify_buckets;         /* as many as the list has room */
    size_t verify_count, verify_cap;
    struct job_entry *verify_next, *verify_prev; /* of the jobs that have any */
    size_t ready_at; /* its place among the ready jobs, from 1; 0: it has none */
    bool has_pieces; /* counted in jobs_in_pieces: it is live, with a tile that is CUT */
    struct share *share;
    struct job_entry *share_next;
    struct service service;
    bool is_served;         /* it has used processor time, or has interrupted a tile to get some */
    double lost_ns;         /* in tiles that new jobs have interrupted, since its last result */
    struct queue_interruptions interruptions;
    struct job_overtaking overtaking;
    int64_t paused_ms;      /* when it was last paused or resumed */
    bool is_cost_known;     /* from a result, or from a measured rate of progress */
    struct cost_map *costs; /* NULL before its first lease, and when it is over */
    struct reference reference;
    double rate;            /* points a second */
    uint64_t rate_points;
    int64_t rate_ms;
};

enum job_event {
    JOB_EV_LEASE,
    JOB_EV_PAUSE,
    JOB_EV_RESUME,
    JOB_EV_COMPLETE, /* the last tile is durable */
    JOB_EV_FILED,    /* the files have their names */
    JOB_EV_FAIL,
    JOB_EV_CANCEL,
    JOB_EV_CORRUPT, /* a durable tile was found damaged: it is computed again */
    JOB_EV_REQUEUE, /* resumes a job that has not started */
    JOB_EVENTS
};
extern const struct queue_table_view job_view;

/* Adds a job, as it is described, without its tiles' past. */
struct job_entry *job_add(struct queue *q, const struct queue_job *spec);
void job_remove(struct queue *q, struct job_entry *j); /* it has no leases any more */

bool job_is_live(const struct job_entry *j); /* queued or running */
bool job_can(const struct job_entry *j, enum job_event event);
/* The one place that changes a job's state; puts out ACTION_JOB_STATE. reason may be "". */
void job_event(struct queue *q, struct job_entry *j, enum job_event event, const char *reason);
/* tile_event, and what follows from it for the workers that look for work. */
void job_tile_event(struct queue *q, struct job_entry *j, uint32_t tile, enum tile_event event);
void job_check_complete(struct queue *q, struct job_entry *j);

/* Creates the job's cost map, unless it exists or the job is over. */
void job_open_costs(struct job_entry *j);

/* Asks for a frontier further on to be made durable when the present one will soon be reached. */
void job_ask_frontier(struct queue *q, struct job_entry *j);
/* Whether nothing of the job can go out before the frontier that was asked for is durable. */
bool job_awaits_frontier(const struct job_entry *j);

/* Returns the job of a number, or NULL. */
static inline struct job_entry *job_find(const struct queue *q, uint32_t id)
{
    size_t at = SEARCH_FIRST(0, q->job_count, i, q->jobs[i]->id < id);
    return at < q->job_count && q->jobs[at]->id == id ? q->jobs[at] : NULL;
}

static inline uint64_t job_block_size(uint32_t n, uint32_t blocks, uint32_t k)
{
    return (uint64_t)n * (k + 1) / blocks - (uint64_t)n * k / blocks;
}

/* How many points a tile has. */
static inline uint32_t job_points_in(const struct job_entry *j, uint32_t tile)
{
    return (uint32_t)(job_block_size(j->row_count, j->row_blocks, tile / j->column_blocks) *
                      job_block_size(j->column_count, j->column_blocks, tile % j->column_blocks));
}

/* Returns how many tiles of a joint lease take the time of one, if their points are in lockstep. */
static inline uint32_t job_count_lane_tiles(const struct job_entry *j)
{
    const uint32_t points = job_points_in(j, j->tiles.count - 1);
    return points < j->joint_tiles ? j->joint_tiles / points : 1;
}

/* Returns the number of consecutive points that depend on one another. */
static inline uint32_t job_line_points(const struct job_entry *j)
{
    return j->has_lines ? j->column_count : 1;
}

static inline uint64_t job_bytes_in(const struct job_entry *j, uint32_t tile)
{
    return (uint64_t)job_points_in(j, tile) * j->point_bytes;
}

/* Returns the estimated cost of a tile (speed.h). */
static inline double job_tile_ns(const struct job_entry *j, uint32_t tile)
{
    if (j->costs)
        return cost_map_tile_ns(j->costs, tile);
    return j->point_cost_ns * (double)j->points_total / j->tiles.count;
}

/* Whether some of the job's tiles or pieces wait for a worker. */
bool job_has_open_work(const struct job_entry *j);

/* A message costs the broker and a worker about this much processor time. */
constexpr double JOB_QUICK_NS = 1e5;

/* Whether a worker of this slowness solves a tile in less time than a message costs. */
static inline bool job_is_quick(const struct job_entry *j, uint32_t tile, double slowness)
{
    return job_tile_ns(j, tile) * slowness < JOB_QUICK_NS;
}

#endif
