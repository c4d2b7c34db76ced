/* See share.h. Shares are few and are looked up only when a job is added or changes its priority,
 * so they form a plain list. */
#include "broker/queue/share.h"

#include "broker/queue/ready.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

static struct share *find_share(const struct queue *q, const char *owner, int32_t priority)
{
    for (struct share *s = q->shares; s; s = s->next)
        if (s->priority == priority && strncmp(s->owner, owner, sizeof s->owner - 1) == 0)
            return s;
    return NULL;
}

void share_join(struct queue *q, struct job_entry *j, const char *owner, int32_t priority)
{
    struct share *s = find_share(q, owner, priority);
    if (!s) {
        s = mem_alloc(1, sizeof *s);
        snprintf(s->owner, sizeof s->owner, "%s", owner);
        s->priority = priority;
        ready_init_share(s);
        s->next = q->shares;
        q->shares = s;
    }
    j->share_next = s->jobs;
    s->jobs = j;
    s->service.reserved_ns += j->service.reserved_ns;
    heap_moved(&q->ready_shares, s);
    j->share = s;
    j->priority = priority;
}

void share_leave(struct queue *q, struct job_entry *j)
{
    struct share *s = j->share;
    assert(j->ready_at == 0);
    j->share = NULL;
    s->service.reserved_ns -= j->service.reserved_ns;
    heap_moved(&q->ready_shares, s);
    struct job_entry **link = &s->jobs;
    while (*link != j)
        link = &(*link)->share_next;
    *link = j->share_next;
    if (s->jobs)
        return;
    struct share **at = &q->shares;
    while (*at != s)
        at = &(*at)->next;
    *at = s->next;
    heap_fini(&s->ready_jobs);
    free(s);
}

void share_set_priority(struct queue *q, struct job_entry *j, int32_t priority)
{
    if (priority == j->priority)
        return;
    char owner[QUEUE_OWNER_MAX];
    memcpy(owner, j->share->owner, sizeof owner);
    bool ready = j->ready_at > 0;
    ready_remove_job(q, j);
    share_leave(q, j);
    j->service.used_ns = 0; /* it is not comparable with that of the other share's jobs */
    share_join(q, j, owner, priority);
    for (struct lease *l = j->leases; l; l = l->job_next)
        l->priority = priority;
    if (ready)
        ready_add_job(q, j);
}

void share_charge(struct queue *q, struct job_entry *j, double used_ns, double reserved_ns)
{
    j->service.used_ns += used_ns;
    j->service.reserved_ns += reserved_ns;
    j->share->service.used_ns += used_ns;
    j->share->service.reserved_ns += reserved_ns;
    ready_move_job(q, j);
}

static double find_recent_ns(const struct service *s, int64_t now_ms)
{
    const double decay_ms = 10000; /* several heartbeats, which report the time of long tasks */
    if (now_ms <= s->recent_ms)
        return s->recent_ns;
    return s->recent_ns * exp((double)(s->recent_ms - now_ms) / decay_ms);
}

static void add_recent(struct service *s, int64_t now_ms, double used_ns)
{
    s->recent_ns = find_recent_ns(s, now_ms) + used_ns;
    s->recent_ms = now_ms;
}

void share_note_recent(const struct queue *q, struct job_entry *j, double used_ns)
{
    add_recent(&j->service, q->now_ms, used_ns);
    add_recent(&j->share->service, q->now_ms, used_ns);
}

bool share_is_behind(const struct job_entry *a, const struct job_entry *b, double factor)
{
    const struct service *x = a->share == b->share ? &a->service : &a->share->service;
    const struct service *y = a->share == b->share ? &b->service : &b->share->service;
    return find_recent_ns(x, y->recent_ms) < factor * find_recent_ns(y, x->recent_ms);
}
