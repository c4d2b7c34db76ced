#ifndef BROKER_QUEUE_SPEED_H
#define BROKER_QUEUE_SPEED_H

#include "broker/queue/worker.h"

/* The speed of workers, and the unit of costs. A *cost* is processor time on the pool's typical
 * processor, which is the kind that does most of its work. A worker's *slowness* is its own
 * processor time per cost. Its *speed* is the cost that it solves per unit of time, which also
 * depends on how much processor time it gets (account.h).
 *
 * Where neighbouring tiles differ by orders of magnitude, a few times do not reveal a slow
 * processor. But all workers draw from the same tiles, so their *yield* does: the results that a
 * thread delivers per unit of time. */

/* Yields are noisy, so only this factor between them counts. */
constexpr double SPEED_YIELD_GAIN = 4;
/* A worker that gets less than this share of a processor is slow whatever its processor. */
constexpr double SPEED_STARVED_SHARE = 0.25;

/* Adds a worker to the pool's speed, or removes it. */
void speed_join(struct queue *q, struct worker *w);
void speed_leave(struct queue *q, struct worker *w);
/* Recomputes the speeds of all workers and of the pool. The tick does that while any lease is out.
 */
void speed_update(struct queue *q);

/* A whole tile has taken the lease's worker so much processor time. Updates the worker's slowness
 * and the job's cost map. */
void speed_note_result(struct queue *q, struct job_entry *j, struct lease *l, uint32_t tile,
                       double ns);
/* The same for the estimate of a tile in progress. */
void speed_note_progress(struct queue *q, struct job_entry *j, struct lease *l, uint32_t tile,
                         double ns);
/* Compares the workers of two leases that have the same points and a measured rate of progress. */
void speed_note_race(struct queue *q, struct job_entry *j, struct lease *original,
                     struct lease *copy);

/* Whether the worker's times can be converted into costs of this job. */
bool speed_is_calibrated(const struct queue *q, const struct worker *w, const struct job_entry *j);

/* Returns the weight of one of the worker's threads in q->pool.threads, at most 1. */
double speed_weigh_thread(const struct queue *q, const struct worker *w);

/* Returns the speed of one of the worker's threads while it has a tile. */
static inline double speed_of_thread(const struct worker *w)
{
    return worker_thread_share(w) / worker_slowness(w);
}

/* Returns the worker's part of the pool's speed, from 0 to 1. */
static inline double speed_part(const struct queue *q, const struct worker *w)
{
    return w->speed < q->pool.speed ? w->speed / q->pool.speed : 1;
}

/* Whether the worker may be far faster or slower than it seems. */
static inline bool speed_is_unknown(const struct worker *w)
{
    return w->rating.trust == 0 && worker_thread_share(w) >= SPEED_STARVED_SHARE;
}

/* Returns the yield per millisecond. A second is added to the worker's time, so that a few cheap
 * tiles do not give a high one. */
static inline double speed_get_yield(const struct worker *w)
{
    return w->results.amount / (w->results.ms + 1000);
}

static inline bool speed_outyields(const struct worker *a, const struct worker *b)
{
    return speed_get_yield(a) > SPEED_YIELD_GAIN * speed_get_yield(b);
}

/* Whether the threads of a are clearly faster than those of b. */
static inline bool speed_is_greater(const struct worker *a, const struct worker *b)
{
    constexpr double margin = 1.15;
    return speed_outyields(a, b) ||
           (!speed_outyields(b, a) && speed_of_thread(a) > margin * speed_of_thread(b));
}

#endif
