/* Ready jobs form a heap of shares, each with a heap of jobs (hierarchical fair queueing). Shares
 * are ordered by priority, then by the processor time that they have received. Within a share, jobs
 * that have not begun come first, then those that have received the least. A job enters when one of
 * its tiles becomes open, and leaves when it has none at its turn, so a choice looks at one job.
 *
 * A job or share that enters is raised to the level of the others. Otherwise it would get all
 * workers until it had caught up with the time that they used in its absence. */
#include "broker/queue/ready.h"

static double total_ns(const struct service *s)
{
    return s->used_ns + s->reserved_ns;
}

static bool share_before(const void *x, const void *y)
{
    const struct share *a = x, *b = y;
    if (a->priority != b->priority)
        return a->priority > b->priority;
    return total_ns(&a->service) < total_ns(&b->service);
}

static bool job_before(const void *x, const void *y)
{
    const struct job_entry *a = x, *b = y;
    if ((a->state == JOB_QUEUED) != (b->state == JOB_QUEUED))
        return a->state == JOB_QUEUED;
    double a_ns = total_ns(&a->service), b_ns = total_ns(&b->service);
    if (a_ns < b_ns || a_ns > b_ns)
        return a_ns < b_ns;
    return a->id < b->id;
}

bool ready_job_before(const struct job_entry *a, const struct job_entry *b)
{
    return a->share == b->share ? job_before(a, b) : share_before(a->share, b->share);
}

void ready_init(struct queue *q)
{
    heap_init(&q->ready_shares, share_before, offsetof(struct share, ready_at));
}

void ready_init_share(struct share *s)
{
    heap_init(&s->ready_jobs, job_before, offsetof(struct job_entry, ready_at));
}

/* The level of a set of jobs or shares: the least time used by a ready one, or the most time used
 * by any if none is ready. */
struct level {
    double ns;
    bool of_ready;
};

static void note_level(struct level *level, const struct service *s, bool ready)
{
    if (ready && (!level->of_ready || s->used_ns < level->ns))
        *level = (struct level){s->used_ns, true};
    else if (!level->of_ready && s->used_ns > level->ns)
        level->ns = s->used_ns;
}

static void raise_job(struct job_entry *j)
{
    struct level level = {0};
    for (const struct job_entry *other = j->share->jobs; other; other = other->share_next)
        note_level(&level, &other->service, other->ready_at > 0);
    if (j->service.used_ns < level.ns)
        j->service.used_ns = level.ns;
}

static void raise_share(const struct queue *q, struct share *s)
{
    struct level level = {0};
    for (const struct share *other = q->shares; other; other = other->next)
        if (other->priority == s->priority)
            note_level(&level, &other->service, other->ready_at > 0);
    if (s->service.used_ns < level.ns)
        s->service.used_ns = level.ns;
}

/* Notes that another job may be first now, and have work. */
static void note_turn(struct queue *q)
{
    if (q->turn_waits)
        ready_note_work(q);
    q->turn_waits = false;
}

void ready_add_job(struct queue *q, struct job_entry *j)
{
    if (j->ready_at > 0)
        return;
    raise_job(j);
    heap_put(&j->share->ready_jobs, j);
    if (j->share->ready_at == 0)
        raise_share(q, j->share);
    heap_put(&q->ready_shares, j->share);
    note_turn(q);
}

void ready_move_job(struct queue *q, struct job_entry *j)
{
    if (j->share->ready_jobs.count > 1)
        heap_moved(&j->share->ready_jobs, j);
    if (q->ready_shares.count > 1)
        heap_moved(&q->ready_shares, j->share);
    note_turn(q);
}

void ready_remove_job(struct queue *q, struct job_entry *j)
{
    heap_remove(&j->share->ready_jobs, j);
    if (j->share->ready_jobs.count == 0)
        heap_remove(&q->ready_shares, j->share);
    note_turn(q);
}

struct job_entry *ready_first_job(const struct queue *q)
{
    const struct share *s = heap_first(&q->ready_shares);
    return s ? heap_first(&s->ready_jobs) : NULL;
}

void ready_remove_worker(struct queue *q, struct worker *w)
{
    enum ready_list list = w->ready_list;
    if (list == READY_NONE)
        return;
    if (w->ready_prev)
        w->ready_prev->ready_next = w->ready_next;
    else
        q->ready_first[list] = w->ready_next;
    if (w->ready_next)
        w->ready_next->ready_prev = w->ready_prev;
    else
        q->ready_last[list] = w->ready_prev;
    q->ready_count[list]--;
    w->ready_next = w->ready_prev = NULL;
    w->ready_list = READY_NONE;
}

void ready_move_worker(struct queue *q, struct worker *w, enum ready_list list)
{
    ready_remove_worker(q, w);
    w->ready_list = list;
    w->ready_prev = q->ready_last[list];
    if (w->ready_prev)
        w->ready_prev->ready_next = w;
    else
        q->ready_first[list] = w;
    q->ready_last[list] = w;
    q->ready_count[list]++;
}

void ready_add_worker(struct queue *q, struct worker *w)
{
    if (w->ready_list != READY_SOON && w->state != WORKER_GONE)
        ready_move_worker(q, w, READY_SOON);
}

void ready_add_all_workers(struct queue *q)
{
    for (size_t i = 0; i < q->worker_count; i++)
        ready_add_worker(q, q->workers[i]);
}

void ready_note_work(struct queue *q)
{
    q->work_appeared = true;
}
