/* Shares workers whose threads have long tasks, without discarding work. A worker runs the first
 * tasks of its leases, one on each thread. ADVANCE changes the order of these leases. A task that
 * thereby loses its thread is suspended in memory, and continues when the work ahead of it ends.
 *
 *   1. A job overtakes long tasks if it has a higher priority, or has had less processor time in
 *      the last seconds. Estimated costs play no part, since they may be wrong by any factor.
 *   2. A job is leased to such a worker only after it has failed to find a free thread.
 *   3. The overtaking tasks may prove long themselves. Long tasks then take turns.
 *   4. A long task is withdrawn if a thread is free elsewhere, and little of its work is unsaved.
 *   5. A long task that has only begun is withdrawn if its owner has too many on that worker. This
 *      leaves room for the owner's short jobs. */
#include "broker/scheduler/internal.h"

#include <math.h>

enum {
    BACKLOG_TICKS = 2, /* between which all workers with a free thread have been served */
    TURN_MS = 2500,    /* of long tasks; a turn ends at the next heartbeat */
    NEWCOMER_LEAD = 2, /* the factor by which an owner may be ahead in a job's first second */
    KEPT_DEPTH = 2,    /* an owner's long tasks per thread, beyond which rule 5 applies */
    DEPTH_MAX = 3,     /* and with which the worker gets no further job of that owner */
    LEFT_TIMES = 4,    /* a task is withdrawn only if this multiple of its charge remains, */
    BEGUN_MS = 10000,  /* and, for rule 5, if it has used less than this */
};

/* --- who gives way --------------------------------------------------------------------------- */

/* A job that would go before other leases of a worker. */
struct claim {
    const struct job_entry *job;
    bool has_turn; /* by rule 3, so its recent time does not matter */
};

static struct job_entry *get_job(const struct queue *q, const struct lease *l)
{
    struct job_entry *j = job_find(q, l->job);
    assert(j); /* a job outlives its active leases */
    return j;
}

static bool has_long_task(const struct worker *w, uint32_t job)
{
    for (const struct lease *l = w->first; l; l = l->next)
        if (l->job == job && lease_count_long(l) > 0)
            return true;
    return false;
}

/* All leases of a job give way together, so that they keep their order. */
static bool gives_way(const struct queue *q, const struct lease *l, struct claim claim)
{
    const struct worker *w = worker_find(q, l->worker);
    const struct job_entry *j = claim.job;
    if (!w->can_suspend || l->job == j->id || l->is_suspect)
        return false;
    if (l->is_paused || l->priority != j->priority)
        return l->is_paused || l->priority < j->priority;
    if (lease_count_long(l) == 0 && !has_long_task(w, l->job))
        return false;
    const struct job_entry *other = get_job(q, l);
    if (claim.has_turn || (j->overtaking.is_withdrawn && j->share == other->share))
        return claim.has_turn;
    return share_is_behind(j, other, j->cpu_ns < WIRE_LONG_MS * 1e6 ? NEWCOMER_LEAD : 1);
}

/* Whether every thread has a long task that does not give way. */
static bool is_blocked(const struct queue *q, const struct worker *w, struct claim claim)
{
    uint32_t count = 0;
    for (const struct lease *l = w->first; l; l = l->next)
        if (lease_count_long(l) > 0 && !gives_way(q, l, claim))
            count += lease_count_long(l);
    return count >= w->threads;
}

static uint32_t count_long_of_share(const struct queue *q, const struct worker *w,
                                    const struct share *share)
{
    uint32_t count = 0;
    for (const struct lease *l = w->first; l; l = l->next)
        if (lease_count_long(l) > 0 && get_job(q, l)->share == share)
            count += lease_count_long(l);
    return count;
}

static bool has_backlog(const struct job_entry *j)
{
    return j->overtaking.backlog_ticks >= BACKLOG_TICKS;
}

bool overtake_passes(const struct queue *q, const struct job_entry *j, const struct lease *l)
{
    return has_backlog(j) && gives_way(q, l, (struct claim){.job = j});
}

/* Tasks that are paused or less urgent never keep a job away. If they cannot be suspended, recall.c
 * interrupts them, as it may do for a job that has not begun. */
bool overtake_admits(const struct queue *q, const struct worker *w, const struct job_entry *j)
{
    uint32_t count = 0;
    for (const struct lease *l = w->first; l; l = l->next)
        if (lease_count_long(l) > 0 && !l->is_paused && l->priority >= j->priority &&
            !overtake_passes(q, j, l))
            count += lease_count_long(l);
    if (count >= w->threads)
        return !w->can_suspend && j->state == JOB_QUEUED && has_backlog(j);
    return count_long_of_share(q, w, j->share) < DEPTH_MAX * (uint32_t)w->threads;
}

/* --- changing the order ---------------------------------------------------------------------- */

static void advance_lease(struct queue *q, struct worker *w, struct lease *l, struct lease *before)
{
    struct queue_action *a = action_add(q, ACTION_ADVANCE);
    a->worker = w->number;
    a->token = l->token;
    a->before = before->token;
    lease_move_before(w, l, before);
    w->advanced_ms = q->now_ms;
}

/* Returns the first lease before `end` that must give way so that the others have threads. */
static struct lease *find_first_displaced(const struct queue *q, const struct worker *w,
                                          struct claim claim, const struct lease *end)
{
    uint32_t tasks = 0;
    for (const struct lease *l = w->first; l != end; l = l->next)
        tasks += gives_way(q, l, claim) ? 0 : lease_count_unsolved(l);
    for (struct lease *l = w->first; l != end; l = l->next) {
        if (lease_count_unsolved(l) == 0 || !gives_way(q, l, claim))
            continue;
        tasks += lease_count_unsolved(l);
        if (tasks > w->threads)
            return l;
    }
    return NULL;
}

/* Leases that do not give way advance too, so that they stay ahead of the job's. */
static void advance_job(struct queue *q, struct worker *w, struct claim claim)
{
    const struct lease *last = w->last;
    while (last && (last->job != claim.job->id || lease_count_unsolved(last) == 0))
        last = last->prev;
    if (!last)
        return;
    const struct lease *end = last->next;
    struct lease *displaced = find_first_displaced(q, w, claim, end);
    for (struct lease *l = displaced, *next; l && l != end; l = next) {
        next = l->next;
        if (lease_count_unsolved(l) > 0 && !gives_way(q, l, claim))
            advance_lease(q, w, l, displaced);
    }
}

void overtake_for_job(struct queue *q, struct worker *w, const struct job_entry *j)
{
    const struct claim claim = {.job = j};
    if (worker_count_long(w) > 0 && job_is_live(j) && !is_blocked(q, w, claim))
        advance_job(q, w, claim);
}

/* Returns the last suspended lease of the highest priority, which has waited longest; or NULL. */
static const struct lease *find_next_turn(const struct worker *w)
{
    const struct lease *next = NULL;
    for (const struct lease *l = w->last; l; l = l->prev)
        if (!l->is_paused && (!next || l->priority > next->priority) &&
            lease_count_suspended(l, w->threads) > 0)
            next = l;
    return next;
}

void overtake_review(struct queue *q, struct worker *w)
{
    if (!w->can_suspend || worker_count_long(w) == 0)
        return;
    for (const struct lease *l = w->last; l && w->advanced_ms != q->now_ms; l = l->prev)
        if (lease_count_unsolved(l) > lease_count_long(l) && (!l->next || l->next->job != l->job))
            overtake_for_job(q, w, get_job(q, l));
    const struct lease *next = q->now_ms - w->advanced_ms >= TURN_MS ? find_next_turn(w) : NULL;
    if (next)
        advance_job(q, w, (struct claim){get_job(q, next), .has_turn = true});
}

/* --- crowded workers ------------------------------------------------------------------------- */

/* Returns the processor time that a withdrawal of one of the lease's long tasks is charged. */
typedef double charge_fn(const struct queue *q, const struct lease *l);

static double find_task_used_ns(const struct queue *q, const struct lease *l)
{
    (void)q;
    return lease_started_ns(l) / lease_count_long(l);
}

static double find_task_unsaved_ns(const struct queue *q, const struct lease *l)
{
    return lease_unsaved_ns(l, get_job(q, l)) / lease_count_long(l);
}

static double find_task_left_ns(const struct lease *l)
{
    return l->reserved_ns / lease_count_tasks(l, l->pending);
}

/* Returns the lease whose long tasks have the lowest charge, if much more than that remains both
 * for them and for enough other tasks to occupy all threads. Otherwise returns NULL. */
static struct lease *find_surplus(const struct queue *q, const struct worker *w, charge_fn *charge)
{
    struct lease *cheapest = NULL;
    for (struct lease *l = w->first; l; l = l->next)
        if (lease_count_long(l) > 0 && !l->adopted && !l->is_suspect &&
            (!cheapest || charge(q, l) < charge(q, cheapest)))
            cheapest = l;
    if (!cheapest)
        return NULL;
    uint32_t lasting = 0;
    for (const struct lease *l = w->first; l; l = l->next) {
        if (lease_count_long(l) > 0 && l->point_ns > 0 &&
            find_task_left_ns(l) >= LEFT_TIMES * charge(q, cheapest))
            lasting += lease_count_long(l);
        else if (l == cheapest)
            return NULL;
    }
    return lasting > w->threads ? cheapest : NULL;
}

/* Omits the threads of busy machines, which are no better than every second turn on a crowded one.
 */
static uint32_t count_free_threads(const struct queue *q)
{
    double least_speed = 0;
    for (size_t i = 0; i < q->worker_count; i++)
        if (worker_count_long(q->workers[i]) > q->workers[i]->threads)
            least_speed = fmax(least_speed, speed_of_thread(q->workers[i]) / 2);
    uint32_t count = 0;
    for (const struct worker *w = q->ready_first[READY_IDLE]; w; w = w->ready_next)
        if (w->state == WORKER_UP && !w->paused && w->hold_bytes > 0 && w->banned_count == 0 &&
            speed_of_thread(w) >= least_speed)
            count += worker_count_free(w);
    return count;
}

/* Returns a lease that should continue on free threads elsewhere, or NULL. */
static struct lease *find_movable(const struct queue *q, const struct worker *w,
                                  uint32_t free_threads)
{
    struct lease *l = find_surplus(q, w, find_task_unsaved_ns);
    const struct job_entry *j = l ? get_job(q, l) : NULL;
    return l && job_is_live(j) && !has_backlog(j) && lease_count_long(l) <= free_threads ? l : NULL;
}

/* Returns a lease that should wait, because its owner has too many on the worker; or NULL. Stored
 * work counts here too, so that the newest lease is the one that waits. */
static struct lease *find_crowding(const struct queue *q, const struct worker *w)
{
    struct lease *l = find_surplus(q, w, find_task_used_ns);
    if (!l || find_task_used_ns(q, l) >= BEGUN_MS * 1e6)
        return NULL;
    const uint32_t count = count_long_of_share(q, w, get_job(q, l)->share);
    return count > KEPT_DEPTH * (uint32_t)w->threads ? l : NULL;
}

static void withdraw_surplus(struct queue *q, const struct worker *w, uint32_t *free_threads)
{
    if (worker_count_long(w) <= w->threads || w->waits_for_window)
        return;
    struct lease *l = find_movable(q, w, *free_threads);
    if (l)
        *free_threads -= lease_count_long(l);
    else
        l = find_crowding(q, w);
    if (!l)
        return;
    get_job(q, l)->overtaking.is_withdrawn = true;
    while (l->pending > 0)
        lease_recall_tile(q, l, lease_first_pending(l));
}

/* Returns whether the job's backlog has just begun. */
static bool note_backlog(struct job_entry *j)
{
    if (!job_has_open_work(j))
        j->overtaking.backlog_ticks = 0;
    else if (!has_backlog(j))
        return ++j->overtaking.backlog_ticks == BACKLOG_TICKS;
    return false;
}

bool overtake_tick(struct queue *q)
{
    bool has_new_backlog = false;
    for (size_t i = 0; i < q->job_count; i++)
        has_new_backlog |= note_backlog(q->jobs[i]);
    const uint32_t all_free = count_free_threads(q);
    uint32_t free_threads = all_free;
    for (size_t i = 0; i < q->worker_count && !q->stalled; i++) {
        struct worker *w = q->workers[i];
        if (has_new_backlog && worker_count_long(w) > 0)
            ready_add_worker(q, w);
        withdraw_surplus(q, w, &free_threads);
    }
    return free_threads < all_free;
}
