#ifndef BROKER_QUEUE_LEASE_H
#define BROKER_QUEUE_LEASE_H

#include "broker/queue/job.h"

/* Leases: which worker has which tiles of which job. Found by token, listed by worker and by job. A
 * lease ends when its last tile is settled or when it is taken away; its token is remembered for a
 * while, so that a late result can still be taken. */

enum {
    LEASE_TILES_MAX = 1024,  /* tiles of one lease at most */
    PROBE_QUIET_MS = 300,    /* a worker with leases is probed when it was silent for so long */
    STRAGGLE_EVERY_MS = 200, /* stragglers are looked for as often while anything is leased */
};

enum lease_tile { LEASE_SETTLED, LEASE_PENDING, LEASE_ARRIVED };
enum { LEASE_CLAIMED = 0x80 };

struct lease {
    struct lease *hash_next;
    struct lease *next, *prev;         /* of its worker, in the order of solving */
    struct lease *job_next, *job_prev; /* of its job, newest first */
    struct token token;
    uint32_t worker, job, first_tile, tile_count;
    uint32_t first, count; /* piece; count 0: whole tiles */
    uint32_t point_bytes;  /* its job's */
    int32_t priority;      /* its job's */
    uint16_t flags;
    bool ended;                      /* only its token is remembered */
    bool adopted;                    /* from a holding: its progress counts what is not in it too */
    bool has_preempted;              /* tiles in progress were recalled to free a thread for it */
    bool is_suspect;                 /* as its piece (piece.h) */
    bool is_paused;                  /* its job is paused, but its tiles in progress are kept */
    bool has_raced;                  /* a copy: its rate has been compared with another holder's */
    uint8_t unnamed;                 /* heartbeats in a row that did not name it */
    uint32_t pending;                /* tiles in state PENDING */
    uint32_t unsettled;              /* tiles in another state than SETTLED */
    uint64_t points, pending_points; /* of its tiles (or the piece); of those pending */
    /* Processor time (account.h). */
    double tile_ns;             /* estimated for a pending tile on this worker */
    double used_ns, results_ns; /* in all, and for the results that have arrived */
    double checkpoint_ns;       /* used_ns at its latest checkpoint */
    int64_t checkpoint_ms;      /* the time of that checkpoint; 0: there was none */
    int64_t compared_ms;        /* when it last measured its worker's slowness; 0: never */
    double beaten_yield;        /* the highest of a worker whose copy fell behind (straggler.c) */
    double reserved_ns;         /* that its pending tiles are expected to need still */
    double charged_ns;          /* the same as a cost: its part of the job's reserved time */
    uint32_t results;
    int64_t out_ms, reported_ms; /* when it was sent, and when its used time was last reported */
    uint64_t points_done;
    uint32_t partial, milestones, cpu_ms, progress_cpu_ms;
    bool is_lockstep; /* as in the latest heartbeat */
    uint32_t long_tiles; /* likewise, less those that have arrived since */
    double point_ns; /* the cost of further points, measured between heartbeats; 0: unknown */
    double mark_points, mark_ns; /* where the next such measurement begins */
    uint8_t tile[]; /* enum lease_tile, | LEASE_CLAIMED during a HELLO */
};

/* A new active lease; its tiles become LEASED (event TILE_LEASE where they are not yet). */
struct lease *lease_add(struct queue *q, struct token token, struct worker *w, struct job_entry *j,
                        uint32_t first_tile, uint32_t tile_count);
/* The same under a new token, for new work; lease_send sends it. */
struct lease *lease_begin(struct queue *q, struct worker *w, struct job_entry *j,
                          uint32_t first_tile, uint32_t tile_count);
/* The same for so many points of a tile that is not to be LEASED: a piece, or a verification. */
struct lease *lease_begin_apart(struct queue *q, struct worker *w, struct job_entry *j,
                                uint32_t tile, uint64_t points);
/* Makes a new lease of one tile that could not be LEASED hold so many of its points. */
void lease_hold_points(struct lease *l, struct worker *w, const struct job_entry *j,
                       uint64_t points);
/* Puts out ACTION_LEASE. */
void lease_send(struct queue *q, struct worker *w, struct job_entry *j, struct lease *l);

/* Moves a lease directly before an earlier lease of its worker. The worker is not told. */
void lease_move_before(struct worker *w, struct lease *l, struct lease *before);

/* Returns the lease of this worker with this token that contains the tile, or NULL. */
struct lease *lease_find(const struct queue *q, struct token token, uint32_t worker, uint32_t job,
                         uint32_t tile);
/* Whether an active lease is a rival of `but` for the tile (lease_is_rival). */
bool lease_elsewhere(const struct job_entry *j, const struct lease *but, uint32_t tile);

/* The tile is no longer pending under this lease; ends the lease when none is unsettled. */
void lease_settle(struct queue *q, struct lease *l, uint32_t tile);
/* The worker hands one pending tile back. */
void lease_release_tile(struct queue *q, struct lease *l, uint32_t tile);
/* Tells the worker to stop one pending tile, or its piece, and releases that. */
void lease_recall_tile(struct queue *q, struct lease *l, uint32_t tile);
/* Takes the lease away: what is pending and in no other lease becomes open again. */
void lease_end(struct queue *q, struct lease *l);
void lease_free_all(struct queue *q);

/* Whether the last heartbeat reported all points solved: the results wait to be sent. */
static inline bool lease_is_solved(const struct lease *l)
{
    return !l->adopted && l->points_done >= l->points;
}

/* A task is what one thread solves in one go: a tile, a piece, or all tiles of a joint lease. */
static inline bool lease_is_joint(const struct lease *l)
{
    return l->flags & WIRE_LEASE_JOINT;
}

/* Returns how many tasks so many of the lease's tiles are. */
static inline uint32_t lease_count_tasks(const struct lease *l, uint32_t tiles)
{
    return lease_is_joint(l) && tiles > 1 ? 1 : tiles;
}

/* Returns how many pending tiles one task of the lease has. */
static inline uint32_t lease_count_joined(const struct lease *l)
{
    return lease_is_joint(l) ? l->pending : 1;
}

/* The same, but with the tiles that were taken back, which the task solves nevertheless. */
static inline uint32_t lease_count_width(const struct lease *l)
{
    return lease_is_joint(l) ? l->tile_count : 1;
}

/* Returns how many of the lease's pending tiles belong to its first so many tasks. */
static inline uint32_t lease_count_tiles(const struct lease *l, uint32_t tasks)
{
    return tasks >= lease_count_tasks(l, l->pending) ? l->pending : tasks;
}

/* Returns the number of the lease's long tasks: those that have used WIRE_LONG_MS and are unsolved.
 * They are its first pending tasks, and may be running or suspended. */
static inline uint32_t lease_count_long(const struct lease *l)
{
    return lease_count_tasks(l, l->long_tiles < l->pending ? l->long_tiles : l->pending);
}

/* Returns the number of the lease's unsolved tasks. */
static inline uint32_t lease_count_unsolved(const struct lease *l)
{
    return lease_is_solved(l) ? 0 : lease_count_tasks(l, l->pending);
}

/* Returns how many of the lease's long tasks are suspended, on a worker with so many threads. */
uint32_t lease_count_suspended(const struct lease *l, uint32_t threads);

/* Returns about how many pending tiles the last heartbeat reported solved. Parts of tiles in
 * progress add up to whole tiles in this count. */
static inline uint32_t lease_count_solved(const struct lease *l)
{
    uint64_t arrived = l->points - l->pending_points;
    if (l->adopted || l->points_done <= arrived)
        return 0;
    if (lease_is_solved(l))
        return l->pending;
    if (lease_is_joint(l))
        return 0;
    return (uint32_t)((l->points_done - arrived) * l->pending / l->pending_points);
}

/* Returns the points that the last heartbeat reported, including parts of unfinished points. */
static inline double lease_position(const struct lease *l)
{
    return (double)l->points_done + (double)l->partial / WIRE_POINT_PARTS;
}

/* The same for the pending tiles alone. */
static inline double lease_solved_points(const struct lease *l)
{
    const double points = lease_position(l) - (double)(l->points - l->pending_points);
    return points < 0 ? 0 : points < (double)l->pending_points ? points : (double)l->pending_points;
}

/* Returns the points that the lease's threads have yet to solve. */
static inline double lease_unsolved_points(const struct lease *l)
{
    const double points = (double)l->points - lease_position(l);
    if (lease_is_joint(l))
        return points > 0 ? points : 0;
    return (double)l->pending_points - lease_solved_points(l);
}

/* Returns the factor from the time of the lease's piece, or of one of its tiles, to that of a tile
 * in the cost map. It is below 1 if the lease leaves lanes empty, which take their time too. */
static inline double lease_count_parts(const struct lease *l, const struct job_entry *j)
{
    if (l->count > 0)
        return (double)job_points_in(j, l->first_tile) / l->count;
    const uint32_t lanes = l->is_lockstep || j->is_lockstep ? job_count_lane_tiles(j) : 1;
    return l->tile_count < lanes ? (double)l->tile_count / lanes : 1;
}

/* Returns the processor time that the pending tiles have used. */
static inline double lease_started_ns(const struct lease *l)
{
    return l->used_ns - l->results_ns;
}

/* Returns the processor time that the pending tiles would lose in an interruption, which is what no
 * checkpoint has stored. Every rule that moves or duplicates work must count this time. */
double lease_unsaved_ns(const struct lease *l, const struct job_entry *j);

/* The lease must have a pending tile. */
static inline uint32_t lease_first_pending(const struct lease *l)
{
    uint32_t i = 0;
    while (l->tile[i] != LEASE_PENDING)
        i++;
    return l->first_tile + i;
}

static inline bool lease_is_copy(const struct lease *l)
{
    return (l->flags & WIRE_LEASE_STRAGGLER) != 0;
}

/* The tile must be one of the lease's. */
static inline bool lease_is_pending(const struct lease *l, uint32_t tile)
{
    return l->tile[tile - l->first_tile] == LEASE_PENDING;
}

static inline bool lease_has(const struct lease *l, uint32_t job, uint32_t tile)
{
    return l->job == job && tile >= l->first_tile && tile - l->first_tile < l->tile_count;
}

/* Whether another lease has the same points of this tile to solve as `own`, which may be NULL for
 * the whole tile. A lease to verify does not count. */
static inline bool lease_is_rival(const struct lease *l, const struct lease *own, uint32_t tile)
{
    if (l == own || (l->flags & WIRE_LEASE_VERIFY) || !lease_has(l, own ? own->job : l->job, tile))
        return false;
    return (l->tile[tile - l->first_tile] & ~LEASE_CLAIMED) == LEASE_PENDING &&
           (!own || own->count == 0 || (l->first == own->first && l->count == own->count));
}

#endif
