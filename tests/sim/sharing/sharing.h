#ifndef TESTS_SIM_SHARING_SHARING_H
#define TESTS_SIM_SHARING_SHARING_H

#include "broker/scheduler/scheduler.h"

/* A shared queue in virtual time: the real scheduler, up to 1,000 workers, and jobs of up to ten
 * owners whose costs vary widely. Nothing fails. Messages take 1 ms, a commit takes 10 ms, and
 * workers ignore their send windows. Times are microseconds from the start. */

enum {
    OWNERS_MAX = 10,
    JOBS_MAX = 48,
    THREADS_MAX = 8,
    SECOND_US = 1000000,
    POINT_BYTES = 13,
    /* The minute over which the owners' shares are measured. */
    MINUTE_FROM_US = 5 * SECOND_US,
    MINUTE_TO_US = 65 * SECOND_US,
};

/* --- scenario.c: what a seed describes ------------------------------------------------------- */

struct planned_job {
    uint32_t owner; /* from 0; OWNERS_MAX for an urgent job */
    int64_t submit_us;
    uint32_t row_blocks, column_blocks, side; /* a tile has side x side points */
    const char *profile;
    float *tile_us;  /* the true cost of each tile on a machine of slowness 1; owned */
    double total_us; /* of all tiles */
    double prior_us; /* of a tile, as the scheduler is told */
};

struct planned_worker {
    uint32_t threads;
    double slowness;  /* processor time relative to tile_us */
    double cpu_share; /* processor time per wall time of a busy thread */
    int64_t join_us;  /* not before that of the previous worker */
};

struct scenario {
    uint64_t random;
    uint32_t owner_count, job_count, worker_count;
    struct planned_job jobs[JOBS_MAX]; /* the id is the index plus one */
    struct planned_worker *workers;    /* owned */
};

void scenario_init(struct scenario *s, uint64_t seed);
/* One small job on a few workers. Its cost rises steeply towards one end of the sweep. */
void scenario_init_steep(struct scenario *s, uint64_t seed);
/* One job on up to 300 workers whose speeds differ up to 10,000 times. Some of them join late.
 * With `is_alone`, only the fastest worker is there. */
void scenario_init_unequal(struct scenario *s, uint64_t seed, bool is_alone);
void scenario_fini(struct scenario *s);
uint64_t scenario_random(void *scenario);

/* --- play.c: the broker, and what is observed ------------------------------------------------ */

struct outcome {
    double urgent_s;                /* the longest from submission until a thread starts a tile */
    double share_least, share_most; /* of an owner's processor time, relative to an equal share */
    uint32_t etas, etas_good;       /* samples, and those within a factor of 2 */
    double wasted;                  /* the part of the processor time spent on abandoned tiles */
    double end_s;                   /* of the last job */
    uint64_t tiles;
};

/* verbose: prints a line for each job. */
struct outcome play_scenario(struct scenario *s, bool verbose);

/* --- between play.c and farm.c --------------------------------------------------------------- */

enum event_type {
    EVENT_JOIN,      /* worker */
    EVENT_SUBMIT,    /* job */
    EVENT_LEASE,     /* reaches the worker: job, tile, count, token */
    EVENT_REMOVE,    /* ACK or DROP reaches the worker: job, tile, count */
    EVENT_SOLVED,    /* worker, count: the thread */
    EVENT_RESULT,    /* reaches the broker: worker, job, tile, token, count: solve_us */
    EVENT_HEARTBEAT, /* worker */
    EVENT_DURABLE,   /* worker, job, tile */
    EVENT_COMPARED,  /* worker, job, tile */
    EVENT_FRONTIER,  /* job, tile */
    EVENT_TICK,
};

struct event {
    int64_t at_us;
    uint64_t order;
    enum event_type type;
    uint32_t worker, job, tile, count; /* worker: the index, which is its number minus one */
    struct token token;
};

struct play;
void play_schedule(struct play *p, struct event e);
void play_note_start(struct play *p, uint32_t job);
/* A thread has worked on a job from from_us until now, with this share of a processor. */
void play_note_work(struct play *p, uint32_t job, int64_t from_us, double cpu_share, bool wasted);

struct farm;
struct farm *farm_create(const struct scenario *s, struct play *p); /* borrows both */
void farm_destroy(struct farm *f);
/* EVENT_LEASE, EVENT_REMOVE or EVENT_SOLVED. */
void farm_handle(struct farm *f, const struct event *e);
/* The progress of the worker's leases, borrowed until the next call. */
struct wire_list farm_progress(struct farm *f, uint32_t worker, int64_t now_us);

#endif
