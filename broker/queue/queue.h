#ifndef BROKER_QUEUE_QUEUE_H
#define BROKER_QUEUE_QUEUE_H

#include "broker/queue/heap.h"
#include "broker/queue/meter.h"
#include "broker/queue/types.h"
#include <assert.h>

/* The state that the scheduler decides on. Each table has a file of its own, which alone changes
 * the states in it. Entries refer to each other by number, or by pointers that their tables keep
 * true; nothing here is allocated or freed elsewhere. */

struct job_entry;
struct lease;
struct share;
struct worker;

enum {
    QUEUE_BUCKETS = 4096,
    LEASES_ENDED_MAX = 4096, /* ended leases whose tokens are remembered for late results */
};

/* The list in which a worker waits for work (ready.h). */
enum ready_list { READY_NONE, READY_SOON, READY_IDLE, READY_LISTS };

/* The speed of all workers (speed.h). */
struct pool_speed {
    double speed;    /* the sum of theirs */
    double slowness; /* of those that have work: their processor time per cost */
    double threads;  /* of those that accept work; much slower ones count as fractions */
    double typical_thread, fastest_thread; /* the speeds of such threads */
};

struct queue {
    struct queue_config config;
    int64_t now_ms;

    struct job_entry **jobs; /* in order of their number */
    size_t job_count;
    size_t jobs_in_pieces; /* live jobs with tiles that are CUT */
    size_t jobs_leased;    /* jobs with an active lease */
    int64_t held_ms;       /* when to look for tiles that are HELD */

    struct share *shares;     /* a list (share.h) */
    struct heap ready_shares; /* those with a job that may have something to give */
    struct meter throughput;  /* processor time of all workers, in ns */

    struct worker **workers; /* [number - 1] */
    size_t worker_count, workers_up;
    struct pool_speed pool;
    struct worker *sessions[QUEUE_BUCKETS];
    struct heap timers; /* workers by due_ms */
    struct worker *ready_first[READY_LISTS], *ready_last[READY_LISTS];
    size_t ready_count[READY_LISTS];
    size_t idle_left;   /* so many idle workers are still to be asked */
    bool work_appeared; /* there may be work for idle workers */
    bool turn_waits;    /* they wait for the frontier of the job whose turn it is */
    struct host *hosts; /* [number - 1] */
    size_t host_count;
    uint32_t host_buckets[QUEUE_BUCKETS]; /* numbers; 0: none */
    struct old_host *old_hosts;           /* that may be forgotten, the oldest last */
    size_t old_host_count;
    int64_t old_hosts_ms; /* when they may be looked for again */

    struct lease *leases[QUEUE_BUCKETS];
    struct lease *leases_ended[LEASES_ENDED_MAX]; /* a ring */
    uint32_t leases_ended_at;
    size_t lease_count;  /* active ones */
    int64_t straggle_ms; /* when to look for stragglers */

    struct job_entry *verify_first, *verify_last; /* jobs with tiles to verify */
    size_t verify_open;                           /* such tiles, over all jobs, without a worker */
    uint64_t salt;                                /* of the draw of tiles to verify */

    uint64_t granted_sum;                        /* of the budget, by all workers */
    uint64_t in_storage;                         /* bytes, of all workers */
    uint32_t results_in_storage;                 /* how many results these are */
    struct worker *waiting_first, *waiting_last; /* for window, the longest first */
    bool stalled;                                /* storage cannot write */
    char stall_reason[256];

    struct queue_action *actions; /* a ring */
    size_t action_first, action_count, action_cap;
};

/* A table of states and events, as tests see it. */
struct queue_table_view {
    const char *name;
    unsigned states, events;
    const char *const *state_names, *const *event_names;
    bool (*allows)(unsigned state, unsigned event);
};

/* Tells tests of an event, before the state changes. */
static inline void queue_note_event(const struct queue_config *c, enum queue_table table,
                                    unsigned state, unsigned event)
{
    if (c->seen)
        c->seen(c->seen_arg, table, state, event);
}

#endif
