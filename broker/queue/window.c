/* A worker may have sent `granted` bytes in all since its HELLO. What it has been
 * granted and not sent, and what it has sent and is not settled (durable, compared or dropped),
 * counts against storage's budget, over all workers. A worker is granted what it has in hand, up to
 * its share, but never less than its largest result: a part of a result is never settled. The
 * shares are proportional to the workers' speeds, and none exceeds half of the budget. With
 * more workers than results fit the budget, some wait until something is settled. Results of a few
 * bytes take more than their bytes in the broker's memory: a share is less where they are such. And
 * they travel together: while some of a worker's are in storage, so that another ACK will
 * follow, it is granted half its share at a time, or as many as fill a message, and not what each
 * of them gives back (Clark's remedy for silly windows, RFC 813).
 *
 * A window never shrinks, so a slow worker could keep much of the budget unused for minutes. Large
 * results therefore get only an opening, unless they are known to come soon. A worker that uses the
 * opening is granted the rest, at the price of one round trip. */
#include "broker/queue/window.h"

#include "broker/queue/action.h"
#include "broker/queue/speed.h"
#include "common/protocol/link.h"

/* A part is cut no shorter than this (common/sweep/tile_result.h): what is left of a window below
 * it may be of no use. */
enum { USEFUL_BYTES = 4096, RESULT_COSTS = 320 /* what a result takes beside its data */ };

/* Returns how much the worker may still send: nothing if it has sent more than it may, or the same
 * twice. */
static uint64_t open_bytes(const struct worker *w)
{
    return w->granted > w->received ? w->granted - w->received : 0;
}

static bool is_used_up(const struct worker *w)
{
    return open_bytes(w) < USEFUL_BYTES;
}

/* Whether the worker's results are so short that they travel together and are acknowledged soon. */
static bool has_short_answers(const struct worker *w)
{
    return w->answer_bytes > 0 && w->answer_bytes < WIRE_WHOLE_MAX;
}

/* Returns the room that a worker gets beyond its leases: for short results of the next ones, so
 * that they neither need messages about its window nor wait for storage. */
static uint64_t ahead_bytes(const struct queue *q, const struct worker *w)
{
    enum { OF_BUDGET = 8 };
    return has_short_answers(w)
               ? (uint64_t)((double)q->config.storage_bytes / OF_BUDGET * speed_part(q, w))
               : 0;
}

bool window_covers(const struct worker *w)
{
    return has_short_answers(w) && open_bytes(w) + w->unsettled >= w->bytes_in_hand;
}

uint64_t window_in_use(const struct worker *w)
{
    return open_bytes(w) + w->unsettled;
}

/* Returns by how much a window for short results has to grow before a message about it is worth
 * while: half of it, or a message full of results. */
static uint64_t worth_telling(const struct worker *w, uint64_t share)
{
    enum { MESSAGE_ANSWERS = 256 };
    uint64_t half = share / 2, message = w->answer_bytes * MESSAGE_ANSWERS;
    return half > message ? half : message < share ? message : share;
}

static void set_waiting(struct queue *q, struct worker *w, bool waits)
{
    if (w->waits_for_window == waits)
        return;
    w->waits_for_window = waits;
    if (waits) {
        w->waiting_next = NULL;
        w->waiting_prev = q->waiting_last;
        *(q->waiting_last ? &q->waiting_last->waiting_next : &q->waiting_first) = w;
        q->waiting_last = w;
    } else {
        *(w->waiting_prev ? &w->waiting_prev->waiting_next : &q->waiting_first) = w->waiting_next;
        *(w->waiting_next ? &w->waiting_next->waiting_prev : &q->waiting_last) = w->waiting_prev;
    }
}

void window_reset(struct queue *q, struct worker *w)
{
    q->granted_sum -= window_in_use(w);
    w->granted = w->received = 0;
    w->unsettled = w->in_storage; /* parts of unfinished results are sent again */
    q->granted_sum += window_in_use(w);
    window_renew(q, w);
}

void window_close(struct queue *q, struct worker *w)
{
    q->granted_sum -= window_in_use(w);
    w->granted = w->received = 0;
    w->unsettled = w->in_storage;
    q->granted_sum += window_in_use(w);
    set_waiting(q, w, false);
}

/* Grants more to a worker that has used up its window, if there is room. */
static void ask_for_more(struct queue *q, struct worker *w)
{
    uint64_t granted = w->granted, window = window_renew(q, w);
    if (window > granted)
        action_pong(q, w, window);
}

/* Counts bytes of a worker. Those beyond its window are taken, but the window does not move with
 * them: otherwise a message that came twice would make room for another one. A worker that has used
 * up its window joins those that wait for room, since no other message would tell it of new room.
 */
void window_receive(struct queue *q, struct worker *w, uint64_t bytes, bool kept)
{
    q->granted_sum -= window_in_use(w);
    w->received += bytes;
    if (kept)
        w->unsettled += bytes;
    q->granted_sum += window_in_use(w);
    if (is_used_up(w) && !w->waits_for_window && !has_short_answers(w))
        ask_for_more(q, w);
}

void window_settle(struct queue *q, struct worker *w, uint64_t bytes)
{
    if (bytes > w->unsettled)
        bytes = w->unsettled;
    w->unsettled -= bytes;
    q->granted_sum -= bytes;
    struct worker *first;
    while ((first = q->waiting_first) && !q->stalled && q->granted_sum < q->config.storage_bytes) {
        action_pong(q, first, window_renew(q, first));
        if (q->waiting_first == first)
            break; /* that was all the room */
    }
}

void window_enter_storage(struct queue *q, struct worker *w, uint64_t bytes)
{
    w->in_storage += bytes;
    q->in_storage += bytes;
    w->results_in_storage++;
    q->results_in_storage++;
}

void window_leave_storage(struct queue *q, struct worker *w, uint64_t bytes)
{
    uint64_t known = bytes < w->in_storage ? bytes : w->in_storage;
    w->in_storage -= known;
    q->in_storage -= known;
    if (w->results_in_storage > 0) {
        w->results_in_storage--;
        q->results_in_storage--;
    }
    window_settle(q, w, bytes);
}

bool window_find_lost(struct queue *q, struct worker *w, uint64_t sent)
{
    if (sent <= w->received || sent > w->granted)
        return false;
    window_receive(q, w, sent - w->received, false);
    return true;
}

/* Whether the worker may go beyond the budget. While nothing is in storage, no room will come by
 * itself: all of it is granted to workers that do not use it, or taken by incomplete results. Then
 * the first worker that waits goes on until a result of its own is complete. */
static bool may_exceed(const struct queue *q, const struct worker *w)
{
    if (q->in_storage > 0 || !is_used_up(w))
        return false;
    return !q->waiting_first || q->waiting_first == w;
}

/* Returns how much of the budget a worker may use, for results of so many bytes. A worker with short
 * results may be slow only because it waits for the broker, and a smaller window would cut its
 * results into more messages. It therefore gets at least an equal share. */
static uint64_t share_of(const struct queue *q, const struct worker *w, double bytes)
{
    const bool is_short = bytes > 0 && bytes < WIRE_WHOLE_MAX;
    const double equal = is_short && q->workers_up > 0 ? 1 / (double)q->workers_up : 0;
    const double part = speed_part(q, w) > equal ? speed_part(q, w) : equal;
    const double share = (double)q->config.storage_bytes * (part < 0.5 ? part : 0.5);
    return (uint64_t)(bytes > 0 ? share * bytes / (bytes + RESULT_COSTS) : share);
}

uint64_t window_to_solve(const struct queue *q, const struct worker *w, uint64_t bytes)
{
    enum { LEAST = 64 };
    if (bytes >= WIRE_WHOLE_MAX)
        return UINT64_MAX;
    uint64_t share = share_of(q, w, (double)bytes);
    return share > LEAST * bytes ? share : LEAST * bytes;
}

/* Whether a large result may be far away, and nothing of it has been sent. */
static bool needs_only_opening(const struct queue *q, const struct worker *w)
{
    const struct lease *l = w->first;
    while (l && l->pending == 0)
        l = l->next;
    if (!l || w->answer_bytes < LINK_PART_BYTES || w->unsettled > w->in_storage ||
        q->workers_up == 1)
        return false;
    return !w->rating.is_measured ||
           l->tile_ns > 2e6 * (double)q->config.lease_ms * worker_thread_share(w);
}

uint64_t window_renew(struct queue *q, struct worker *w)
{
    if (w->state == WORKER_GONE || q->stalled)
        return w->granted;
    uint64_t budget = q->config.storage_bytes;
    if (w->tiles_in_hand > 0)
        w->answer_bytes = w->bytes_in_hand / w->tiles_in_hand;
    uint64_t share = share_of(q, w, (double)w->answer_bytes);
    uint64_t most = w->bytes_in_hand + ahead_bytes(q, w);
    if (share < w->largest_bytes)
        share = w->largest_bytes;
    if (share > most)
        share = most;
    if (needs_only_opening(q, w) && share > w->unsettled + 2 * USEFUL_BYTES)
        share = w->unsettled + 2 * USEFUL_BYTES;
    uint64_t used = window_in_use(w), room = budget > q->granted_sum ? budget - q->granted_sum : 0;
    uint64_t more = share > used ? share - used : 0;
    if (w->in_storage > 0 && has_short_answers(w) && more < worth_telling(w, share)) {
        set_waiting(q, w, false);
        return w->granted;
    }
    if (more > room && !may_exceed(q, w))
        more = room;
    q->granted_sum -= used;
    w->granted += more;
    q->granted_sum += window_in_use(w);
    set_waiting(q, w, is_used_up(w) && share > used + more);
    return w->granted;
}
