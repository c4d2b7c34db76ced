#ifndef BROKER_QUEUE_TYPES_H
#define BROKER_QUEUE_TYPES_H

#include "common/protocol/wire.h"
#include "common/results/job_states.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What goes into the scheduler and comes out of it (broker/scheduler/scheduler.h): its
 * configuration, jobs as they are added, the actions to perform, and what is shown of jobs and
 * workers. */

struct queue; /* the state: jobs, tiles, leases, workers (queue.h) */

/* The tables of states and events, for tests that count which pairs they have seen. */
enum queue_table { QUEUE_TILES, QUEUE_PIECES, QUEUE_WORKERS, QUEUE_JOBS, QUEUE_TABLES };

struct queue_config {
    int64_t silence_ms;      /* a worker unheard of for this long is dead: 3900 */
    int64_t grace_ms;        /* so is one whose connection has been gone for this long: 300 */
    int64_t hold_ms;         /* after a restart, tiles below the frontier wait this long: 5000 */
    int64_t hung_cpu_ms;     /* solver CPU time without any progress: 4000 */
    int64_t lease_ms;        /* work aimed at in one lease: 500 */
    uint32_t lease_bytes;    /* results of one lease at most: 4 MiB */
    uint64_t storage_bytes;  /* results granted and not yet durable, over all workers: 32 MiB */
    uint32_t frontier_ahead; /* tiles, at least, by which the persisted frontier runs ahead: 16 */
    uint32_t workers_max;    /* further workers are refused for a while; 0: no limit */
    bool one_worker;         /* there is one at a time: what it has not when it comes, nobody has */
    uint32_t verify_one_in;  /* of so many tiles one is computed again elsewhere: 256; 0: none */
    uint64_t (*random)(void *arg); /* unpredictable in the broker, seeded in tests */
    void *random_arg;
    /* Called by the setter of a table for every event, before the state changes; NULL: not. */
    void (*seen)(void *arg, enum queue_table table, unsigned state, unsigned event);
    void *seen_arg;
};

/* --- jobs ------------------------------------------------------------------------------------ */

enum tile_state {
    TILE_OPEN,
    TILE_HELD, /* below the frontier of a restarted broker: its holder may come back */
    TILE_LEASED,
    TILE_ARRIVED, /* its complete result is with the storage thread, not yet durable */
    TILE_DONE,    /* durable */
    TILE_CUT,     /* is slow, or killed its workers twice: goes out in pieces */
};

enum { QUEUE_OWNER_MAX = 64 };

struct queue_job {
    uint32_t id;
    uint64_t uid;      /* unlike the number, it is never given to another job */
    const char *owner; /* NULL: the same as ""; copied */
    int32_t priority;  /* larger first; equal ones share */
    enum job_state state;
    uint32_t row_count, column_count, row_blocks,
        column_blocks;        /* the grid and its tiles (common/job/job.h) */
    uint32_t point_bytes;     /* result bytes a point, all planes */
    double point_cost_ns;     /* job_point_cost_ns, before anything is learnt */
    double setup_ns;          /* that the broker took to build its model; 0: not known */
    uint32_t lanes;           /* points that a thread solves together; 0: slow tiles stay whole */
    uint32_t joint_tiles;     /* that it takes to fill the lanes; 0 or 1: each tile does */
    bool has_lines;           /* each row is a line of "carry", and should not be divided */
    bool cost_is_guess;       /* point_cost_ns may be too low by orders of magnitude */
    bool reuses;              /* results of another job, which are discarded when it is done */
    bool bits_vary;           /* between machines, so that spot checks cannot compare them */
    bool recovered;           /* known from before a restart of the broker */
    uint32_t frontier;        /* as persisted; 0 for a new job */
    const uint8_t *tile_done; /* one byte a tile, NULL: none; borrowed for the call */
    uint64_t points_failed;
    uint64_t cpu_us;    /* used so far */
    const char *reason; /* of its state, NULL: none; copied */
};

/* Consecutive points of a tile, in the tile's C order. */
struct queue_piece {
    uint32_t tile, first, count;
};

/* Whether a part of a result is kept. */
enum queue_verdict {
    VERDICT_TAKE,    /* keep the part */
    VERDICT_ACKED,   /* durable already: an ACK has been put out again; drop the part */
    VERDICT_REFUSED, /* not its lease: drop the part (counted) */
};

/* Where a complete result goes. */
enum queue_complete {
    COMPLETE_STORE,   /* to storage: the tile is ARRIVED */
    COMPLETE_COMPARE, /* to storage, to be compared with what is there: the tile is stored, or being
                         stored, or this was a verification */
    COMPLETE_PIECE,   /* to storage, and also kept by the caller until ACTION_STORE_PIECES */
    COMPLETE_DROP,
};

/* --- actions --------------------------------------------------------------------------------- */

enum action_type {
    ACTION_LEASE,     /* send LEASE to worker */
    ACTION_ACK,       /* send ACK(tiles, window) to worker */
    ACTION_DROP,      /* send DROP(tiles) to worker */
    ACTION_RELEASE,   /* send RELEASE(token) to worker */
    ACTION_ADVANCE,   /* send ADVANCE(token, before) to worker */
    ACTION_PONG,      /* send PONG(window, paused, limit_percent) to worker */
    ACTION_PROBE,     /* send PONG too, to see whether the worker's connection lives */
    ACTION_WHO,       /* send WHO to worker: some of its parts were lost, all are to come again */
    ACTION_BYE,       /* send BYE to worker, which then exits */
    ACTION_REFUSE,    /* send REFUSED(text, retry_ms) to worker */
    ACTION_DISTRUST,  /* what is stored of tile is wrong: forget it, then scheduler_tile_damaged */
    ACTION_FORGET,    /* the worker is dead: forget its connection and unfinished assemblies */
    ACTION_FRONTIER,  /* persist job's frontier; scheduler_frontier_durable when it is */
    ACTION_JOB_STATE, /* job's state changed: persist state and reason */
    ACTION_STORE_PIECES, /* all pieces of job's tile are there: store them as one; the points listed
                            by scheduler_tile_failed_points go in as failed */
    ACTION_FORGET_PIECES, /* what is kept of pieces of job's tile is not needed */
    ACTION_NOTE,          /* text: a worker has joined or left */
    ACTION_ALARM,         /* text: two workers' bytes differ, a host is in quarantine, ... */
};

enum { QUEUE_ALSO_MAX = 3 };

struct queue_action {
    enum action_type type;
    uint32_t worker;
    uint32_t job, tile, tile_count;         /* LEASE, ACK, DROP: a run of tiles */
    struct wire_tiles also[QUEUE_ALSO_MAX]; /* ACK: further runs */
    uint32_t also_count;
    uint32_t first, count; /* LEASE of a piece */
    struct token token;    /* LEASE, RELEASE, ADVANCE */
    struct token before;   /* ADVANCE */
    uint16_t flags;        /* LEASE: WIRE_LEASE_* */
    uint64_t window;       /* ACK, PONG, PROBE */
    bool paused, suspended, stopping, receiving; /* PONG, PROBE */
    uint8_t limit_percent; /* PONG, PROBE */
    uint32_t retry_ms;     /* REFUSE */
    uint32_t frontier;     /* FRONTIER */
    enum job_state state;  /* JOB_STATE */
    char text[256];        /* JOB_STATE: reason; REFUSE, NOTE, ALARM */
};

/* --- what is shown --------------------------------------------------------------------------- */

struct queue_job_info {
    enum job_state state;
    char reason[256]; /* why it waits, failed or was cancelled; "" */
    int32_t priority;
    uint64_t points_total, points_done, points_failed;
    uint32_t tiles_total, tiles_done, tiles_leased, rows_done;
    uint32_t tiles_recomputed_after_ack; /* leased although they were durable: 0, or a bug */
    uint32_t workers;                    /* that hold a lease of it */
    double rate;  /* points a second, smoothed over some seconds; 0 unknown */
    double progress; /* from 0 to 1, including work that is not stored yet */
    double eta_s; /* NaN: unknown */
};

struct queue_worker_info {
    uint32_t worker;   /* 0: a host in quarantine, or one whose worker was refused */
    const char *state; /* "idle", "working", "paused" (by the admin), "resting" (by itself),
                          "stopping", "silent", "lost" (vanished within a day), "set aside" (in
                          quarantine), "refused" (for its version, within a day) */
    bool lost;         /* or refused */
    char host[64], version[32], isa[16], reason[256];
    int64_t quarantine_ms; /* how long it still is in quarantine; 0: it is not */
    bool paused;           /* by the admin; it may have work in hand for a moment longer */
    uint8_t limit_percent; /* by the admin; 100: none */
    uint16_t threads;
    uint32_t pid, job, leases, tiles_done;
    double points_per_s;
    int64_t heard_ms_ago;
};

/* Attempts at a line of "carry" that have ended since its last checkpoint. */
struct queue_interruptions {
    uint32_t tile, line, count;   /* the line is counted within the tile */
    double longest_ns, needed_ns; /* processor time of an attempt; estimated for one point */
};

/* The facts about a job that does not run, or not faster. */
struct queue_why {
    uint32_t tiles[TILE_CUT + 1];    /* of the job, by enum tile_state */
    uint32_t tiles_suspect;          /* cut tiles in which a point is sought that kills workers */
    int64_t hold_ms;                 /* until the held ones go out, if their holders stay away */
    char stall_reason[256];          /* of storage, "" when it works */
    double storage_share;            /* of its budget that is in use or granted */
    uint32_t workers;                /* connected; of these: */
    uint32_t workers_silent;         /*   their connection is in doubt */
    uint32_t workers_here;           /*   hold a lease of the job */
    uint32_t workers_elsewhere;      /*   hold leases of other jobs only */
    uint32_t workers_resting;        /*   ask for no work; of these, */
    uint32_t workers_paused;         /*     an admin has paused so many */
    uint32_t workers_idle;           /*   ask and have none */
    uint32_t workers_banned;         /*   get nothing of this job: ban_reason of one of them */
    uint32_t workers_without_window; /*   have results that wait: the disk is slower than they */
    uint32_t workers_queued;         /*   are here, but still solve other jobs' tiles first */
    uint32_t workers_suspending;     /*   have suspended long tasks of the job for other jobs */
    uint32_t workers_blocked;        /*   have long tasks of other jobs on all their threads; */
    uint32_t workers_cannot_suspend; /*     of these, so many cannot suspend them */
    uint32_t workers_staying;        /*   stay with other jobs, whose setup was costly */
    char ban_reason[256];
    uint32_t hosts_refused;              /* whose workers were refused for their version; */
    char refused_host[64], refusal[256]; /*   one of them, and the reason */
    char rest_reason[128];        /* of a worker that rests by its own rules */
    uint32_t workers_sharing;     /* of those with a lease: other programs want their cores, too; */
    char sharing[128];            /*   what one of them says of it */
    uint32_t threads_here;        /* solver threads of those with a lease of the job */
    double cpu_threads;           /* how many threads' worth of processor time those use */
    uint64_t points_on_their_way; /* solved there, not here yet, as of the last heartbeats */
    int64_t oldest_lease_ms;      /* how long the oldest unfinished lease is out */
    struct queue_interruptions interruptions; /* of one unfinished tile */
    uint32_t jobs_before, jobs_beside; /* that want workers: of higher and of the same priority */
    uint32_t own_jobs_beside;          /* of the latter, those of the same owner */
    uint32_t owners_beside;            /* the owners of the others */
    uint32_t job_before;               /* the first job of higher priority, or 0, */
    int32_t priority_before;           /*   and its priority */
};

#endif
