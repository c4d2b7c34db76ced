#ifndef BROKER_QUEUE_WORKER_H
#define BROKER_QUEUE_WORKER_H

#include "broker/queue/affinity.h"
#include "broker/queue/lease.h"

/* Workers as the broker sees them: their states, what they have in hand, how fast they are. */

enum worker_state {
    WORKER_UP,
    WORKER_DOUBTED, /* a send failed: it has grace_ms to come back */
    WORKER_GONE,    /* dead or said goodbye; known by its session should it return */
};

enum worker_event { WORKER_HELLO, WORKER_HEARD, WORKER_UNREACHABLE, WORKER_DIE, WORKER_EVENTS };
extern const struct queue_table_view worker_view;

enum { ACKS_MAX = 1 + QUEUE_ALSO_MAX };

/* What was on a worker's threads when it died. */
struct blamed {
    uint32_t job, tile, first, count;
};

/* What is known of a worker's processor (speed.c). */
struct rating {
    double slowness;  /* its processor time per cost */
    double variance;  /* of the logarithm of that */
    double doubt;     /* the part of its latest difference that was blamed on the tile */
    double residual;  /* of its latest lease that was compared, */
    uint32_t job;     /* and the job of that lease */
    uint8_t trust;    /* 0: no comparison with another worker has confirmed the slowness */
    bool is_settled;  /* it has had the highest trust */
    bool is_measured; /* it has reported a result or a rate of progress */
};

struct worker {
    struct worker *hash_next;
    uint32_t number;
    uint64_t session;
    enum worker_state state;
    char host[64], version[32], isa[16], reason[256];
    char rest_reason[128]; /* why it takes no work, by its own word */
    char sharing[128];     /* with whom it shares its cores, likewise; "": with nobody */
    bool lost;             /* GONE without a word, and no other of its host has come since */
    bool paused;           /* by the admin */
    uint8_t limit_percent; /* by the admin */
    bool is_stopping;      /* by the admin: it gets no more work, and exits when it has none */
    bool is_suspended;     /* its threads sleep, because all their tiles belong to paused jobs */
    uint32_t host_id;      /* host.h; 0: not known */
    uint16_t threads;
    uint32_t pid, hold_bytes;
    uint64_t hello_tag; /* of the latest HELLO */
    int64_t over_ms;    /* since when it says that it has sent more than it may; 0: it does not */
    int64_t part_ms;    /* when it last sent a part that was taken */
    int64_t who_ms;     /* when it was last asked for another HELLO; 0: it has answered */
    int64_t heard_ms, doubted_ms, probed_ms;
    int64_t inbound_ms, outbound_ms; /* until when bulk data may occupy its link (link_occupy) */
    int64_t heartbeat_sent_ms; /* the latest time at which its last heartbeat can have left */
    int64_t told_ms, pong_ms; /* when anything was put out for it, and a PONG */

    struct lease *first, *last; /* active leases, in the order of solving */
    uint32_t lease_count;
    uint64_t bytes_in_hand, points_in_hand; /* leased, not durable */
    uint32_t tiles_in_hand;                 /* or pieces */
    uint64_t largest_bytes;                 /* of the tiles it was leased */
    uint64_t answer_bytes; /* of a tile that it has in hand, or had last, on average; 0: unknown */

    bool can_suspend;    /* as in the latest heartbeat that named a lease */
    int64_t advanced_ms; /* when it was last sent ADVANCE */
    struct affinity affinity;

    uint64_t granted, received, unsettled, in_storage; /* window.h */
    uint32_t results_in_storage;
    bool waits_for_window; /* in this list: */
    struct worker *waiting_next, *waiting_prev;

    struct wire_tiles acks[ACKS_MAX]; /* not sent yet (ack.h) */
    unsigned ack_count;
    uint32_t kept_bytes; /* of these tiles */
    int64_t ack_ms;      /* since when the first of them waits */

    /* Its speed, over the time for which it had work (account.h). */
    struct meter points;           /* that have arrived */
    struct meter processor;        /* time of its solver threads, in ns */
    struct meter thread;           /* the same time, on the clock thread_ms */
    struct meter results;          /* their number, on that clock too */
    int64_t thread_ms;             /* the time for which threads had a tile, summed over threads */
    int64_t running_ms;            /* when thread_ms was last advanced */
    uint32_t running;              /* threads that have had a tile since then */
    struct rating rating;
    double speed; /* of all its threads, as of the latest speed_update */
    int64_t idle_from_ms; /* since when all it has is solved; 0: it has something to solve, or
                             nothing */
    uint32_t tiles_done;

    uint32_t *banned; /* jobs it cannot do */
    size_t banned_count;
    struct blamed *blamed; /* at its death; taken back should it return */
    size_t blamed_count;
    struct token unknown_token; /* named by its heartbeats since unknown_ms, and no lease of its */
    int64_t unknown_ms;

    enum ready_list ready_list;
    struct worker *ready_next, *ready_prev;
    int64_t due_ms; /* the scheduler's tick looks at it then, or before */
    size_t due_at;  /* its place among the timers, from 1; 0: it has none */
};

/* Returns the worker of a session; when there is none a new one (make), or NULL. */
struct worker *worker_by_session(struct queue *q, uint64_t session, bool make);
/* The one place that changes a worker's state. Takes all back from one that is gone. */
void worker_event(struct queue *q, struct worker *w, enum worker_event event, const char *reason);
void worker_free_all(struct queue *q);
/* Whether it has vanished within the last day and is to be shown. */
bool worker_is_lost(const struct worker *w, int64_t now_ms);

/* It gets no more of a job. */
void worker_ban(struct worker *w, uint32_t job, const char *reason);
/* Lifts the bans of all workers from a job. */
void worker_lift_bans(struct queue *q, uint32_t job);

/* Returns the worker of a number, or NULL. */
static inline struct worker *worker_find(const struct queue *q, uint32_t number)
{
    return number >= 1 && number <= q->worker_count ? q->workers[number - 1] : NULL;
}

static inline struct worker *worker_of_lease(const struct queue *q, const struct lease *l)
{
    return q->workers[l->worker - 1];
}

static inline bool worker_can_work(const struct worker *w, uint32_t job)
{
    for (size_t i = 0; i < w->banned_count; i++)
        if (w->banned[i] == job)
            return false;
    return true;
}

/* Whether it has an active lease of the job. */
static inline bool worker_holds_job(const struct worker *w, uint32_t job)
{
    for (const struct lease *l = w->first; l; l = l->next)
        if (l->job == job)
            return true;
    return false;
}

/* Whether it has something to solve. */
static inline bool worker_has_pending(const struct worker *w)
{
    for (const struct lease *l = w->first; l; l = l->next)
        if (l->pending > 0)
            return true;
    return false;
}

/* Whether it has a suspect piece to solve, beside which it may have nothing else. */
static inline bool worker_is_bisecting(const struct worker *w)
{
    for (const struct lease *l = w->first; l; l = l->next)
        if (l->is_suspect && l->pending > 0)
            return true;
    return false;
}

/* Returns the number of its long tasks, whether running or suspended. */
static inline uint32_t worker_count_long(const struct worker *w)
{
    uint32_t count = 0;
    for (const struct lease *l = w->first; l; l = l->next)
        count += lease_count_long(l);
    return count;
}

/* Returns the number of its threads for which it has no task in hand. */
static inline uint32_t worker_count_free(const struct worker *w)
{
    uint32_t tasks = 0;
    for (const struct lease *l = w->first; l != nullptr && tasks < w->threads; l = l->next)
        tasks += lease_count_tasks(l, l->unsettled);
    return tasks < w->threads ? w->threads - tasks : 0;
}

/* Measures its rate from now on. */
static inline void worker_count_from(struct worker *w, int64_t now_ms)
{
    meter_restart(&w->points, now_ms);
    meter_restart(&w->processor, now_ms);
}

/* Returns how many threads' worth of processor time it gets while it has work; 0: not known. */
static inline double worker_busy_threads(const struct worker *w)
{
    double threads = meter_rate(&w->processor) * 1e-6;
    return threads < w->threads ? threads : w->threads;
}

/* Returns the share of a processor that a thread gets while it has a tile; 1 until it is known. A
 * thread that has reported no time for long has had less than the millisecond that reports resolve.
 */
static inline double worker_thread_share(const struct worker *w)
{
    constexpr double long_ms = 500;
    double share = meter_rate(&w->thread) * 1e-6;
    if (share <= 0 && w->thread.ms > long_ms * (w->running ? w->running : w->threads))
        return 1 / w->thread.ms;
    return share > 0 && share < 1 ? share : 1;
}

/* Returns its processor time per cost (speed.h). */
static inline double worker_slowness(const struct worker *w)
{
    return w->rating.slowness;
}

#endif
