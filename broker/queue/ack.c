/* Delayed acknowledgements (as TCP has them, RFC 1122, 4.2.3.2). The result of a slow tile is a
 * message of its own, and would be answered by an ACK, soon after the LEASE that it made room for.
 * With thousands of workers messages are the broker's main cost, so an ACK waits for the next
 * LEASE, provided that the worker has more to solve, room to send it, and few results to keep until
 * then. Several runs of tiles share one message, after WAIT_MS at the latest: that is less than the
 * time after which heartbeats that still name the lease are answered by WHO
 * (broker/scheduler/session.c), and than a worker waits before it sends again. */
#include "broker/queue/ack.h"

#include "broker/queue/action.h"
#include "broker/queue/timer.h"
#include "broker/queue/window.h"

enum { WAIT_MS = 1500, KEPT_BYTES = 64 << 10 };

/* Makes a run longer by a tile that adjoins it. */
static bool extend_run(struct wire_tiles *a, uint32_t job, uint32_t tile)
{
    if (a->job != job)
        return false;
    if (tile + 1 == a->first_tile)
        a->first_tile--;
    else if (tile != a->first_tile + a->tile_count)
        return false;
    a->tile_count++;
    return true;
}

static struct wire_tiles *find_run(struct worker *w, uint32_t job, uint32_t tile)
{
    for (unsigned i = 0; i < w->ack_count; i++)
        if (w->acks[i].job == job && tile - w->acks[i].first_tile < w->acks[i].tile_count)
            return &w->acks[i];
    return NULL;
}

/* Whether the ACK may wait: the worker must be able to solve and send more without it. */
static bool may_wait(const struct worker *w)
{
    if (w->state != WORKER_UP || w->paused || w->hold_bytes == 0 || w->kept_bytes > KEPT_BYTES)
        return false;
    return window_covers(w) && worker_has_pending(w);
}

static struct queue_action *send_run(struct queue *q, struct worker *w, struct wire_tiles run)
{
    return action_ack(q, w, run.job, run.first_tile, run.tile_count, window_renew(q, w));
}

void ack_flush(struct queue *q, struct worker *w)
{
    struct queue_action *a = NULL;
    for (unsigned i = 0; i < w->ack_count; i++) {
        if (a && a->also_count < QUEUE_ALSO_MAX)
            a->also[a->also_count++] = w->acks[i];
        else
            a = send_run(q, w, w->acks[i]);
    }
    ack_forget(w);
}

void ack_tile_again(struct queue *q, struct worker *w, uint32_t job, uint32_t tile)
{
    send_run(q, w, (struct wire_tiles){job, tile, 1});
}

/* Told before the tile goes out again, so that DROP finds nothing but the old result. */
void ack_revoke(struct queue *q, const struct job_entry *j, uint32_t tile)
{
    for (size_t i = 0; i < q->worker_count; i++) {
        struct worker *w = q->workers[i];
        struct wire_tiles *a = find_run(w, j->id, tile);
        if (!a)
            continue;
        uint32_t end = a->first_tile + a->tile_count;
        a->tile_count = tile - a->first_tile;
        if (a->tile_count == 0)
            *a = w->acks[--w->ack_count];
        ack_flush(q, w);
        action_drop(q, w, j->id, tile, 1);
        if (tile + 1 < end)
            send_run(q, w, (struct wire_tiles){j->id, tile + 1, end - tile - 1});
    }
}

void ack_end_job(struct queue *q, const struct job_entry *j)
{
    for (size_t i = 0; i < q->worker_count; i++)
        for (unsigned k = 0; k < q->workers[i]->ack_count; k++)
            if (q->workers[i]->acks[k].job == j->id)
                ack_flush(q, q->workers[i]);
}

void ack_forget(struct worker *w)
{
    w->ack_count = 0;
    w->kept_bytes = 0;
}

void ack_tile(struct queue *q, struct worker *w, const struct job_entry *j, uint32_t tile)
{
    if (find_run(w, j->id, tile))
        return; /* its second answer has been compared */
    if (w->ack_count == 0 || !extend_run(&w->acks[w->ack_count - 1], j->id, tile)) {
        if (w->ack_count == ACKS_MAX)
            ack_flush(q, w);
        if (w->ack_count == 0)
            w->ack_ms = q->now_ms;
        w->acks[w->ack_count++] = (struct wire_tiles){j->id, tile, 1};
    }
    w->kept_bytes += (uint32_t)job_bytes_in(j, tile);
    if (!job_is_quick(j, tile, worker_slowness(w)) && may_wait(w))
        timer_set(q, w, w->ack_ms + WAIT_MS);
    else
        ack_flush(q, w);
}

void ack_review(struct queue *q, struct worker *w)
{
    if (w->ack_count > 0 && !may_wait(w))
        ack_flush(q, w);
}

void ack_tick(struct queue *q, struct worker *w)
{
    if (w->ack_count == 0)
        return;
    if (q->now_ms - w->ack_ms >= WAIT_MS)
        ack_flush(q, w);
    else
        timer_set(q, w, w->ack_ms + WAIT_MS);
}
