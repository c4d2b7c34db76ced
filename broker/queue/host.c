#include "broker/queue/host.h"

#include "broker/queue/action.h"
#include "broker/queue/verify_list.h"
#include "broker/queue/worker.h"
#include "common/simd/crc32c.h"

#include <stdio.h>
#include <string.h>

enum {
    HOSTS_MAX = 65535,      /* tiles remember theirs in 16 bits */
    QUARANTINE_MS = 600000, /* the first time; then twice as long */
    DOUBLINGS_MAX = 7,
    RETRY_MS = 60000,   /* workers ask so often whether it is over: an admin may have ended it */
    AWAY_MS = 86400000, /* for so long a host is remembered: the longest quarantine is shorter */
    LOOK_MS = 3600000,  /* after a look at all tiles in vain; each million takes a millisecond */
};

/* One that nothing refers to, as it was last seen. */
struct old_host {
    uint32_t number;
    int64_t seen_ms;
};

struct host *host_find(const struct queue *q, uint32_t number)
{
    return number >= 1 && number <= q->host_count ? &q->hosts[number - 1] : NULL;
}

/* --- numbers --------------------------------------------------------------------------------- */

static uint32_t *find_bucket(struct queue *q, const char *name)
{
    return &q->host_buckets[crc32c(0, name, strlen(name)) % QUEUE_BUCKETS];
}

/* Returns for each number whether a worker or a tile refers to it, owned. */
static bool *mark_needed(const struct queue *q)
{
    bool *needed = mem_alloc(HOSTS_MAX + 1, sizeof *needed);
    for (size_t i = 0; i < q->worker_count; i++) {
        const struct worker *w = q->workers[i];
        needed[w->host_id] |= w->state != WORKER_GONE || w->in_storage > 0;
    }
    for (size_t i = 0; i < q->job_count; i++) {
        const struct job_entry *j = q->jobs[i];
        for (uint32_t t = 0; j->tiles.author && t < j->tiles.count; t++)
            needed[j->tiles.author[t]] = true;
        for (size_t k = 0; k < j->verify_count; k++)
            needed[j->verify_list[k].author] = needed[j->verify_list[k].second] = true;
    }
    return needed;
}

static int compare_age(const void *a, const void *b)
{
    const struct old_host *one = a, *other = b;
    return (one->seen_ms < other->seen_ms) - (one->seen_ms > other->seen_ms);
}

static void find_old(struct queue *q)
{
    bool *needed AUTO_FREE = mark_needed(q);
    q->old_hosts = mem_resize(q->old_hosts, HOSTS_MAX, sizeof *q->old_hosts);
    for (uint32_t number = 1; number <= q->host_count; number++) {
        int64_t seen_ms = q->hosts[number - 1].seen_ms;
        if (!needed[number] && q->now_ms - seen_ms >= AWAY_MS && host_quarantine_ms(q, number) == 0)
            q->old_hosts[q->old_host_count++] = (struct old_host){number, seen_ms};
    }
    qsort(q->old_hosts, q->old_host_count, sizeof *q->old_hosts, compare_age);
    if (q->old_host_count > 0)
        return;
    q->old_hosts_ms = q->now_ms + LOOK_MS;
    action_alarm(
        q,
        "the broker can keep track of only %d machines, so it does not recheck results from "
        "further machines; to restore these checks, delete old jobs or restart the broker",
        HOSTS_MAX);
}

static void forget_host(struct queue *q, uint32_t number)
{
    const struct host *h = host_find(q, number);
    uint32_t *link = find_bucket(q, h->name);
    while (*link != number)
        link = &q->hosts[*link - 1].next;
    *link = h->next;
    for (size_t i = 0; i < q->worker_count; i++)
        if (q->workers[i]->host_id == number)
            q->workers[i]->host_id = 0;
}

/* Returns the number of the host that was away for the longest, which is forgotten; 0: none may be.
 */
static uint32_t take_oldest(struct queue *q)
{
    if (q->old_host_count == 0 && q->now_ms >= q->old_hosts_ms)
        find_old(q);
    while (q->old_host_count > 0) {
        struct old_host old = q->old_hosts[--q->old_host_count];
        if (host_find(q, old.number)->seen_ms != old.seen_ms)
            continue; /* it has come back meanwhile */
        forget_host(q, old.number);
        return old.number;
    }
    return 0;
}

static uint32_t take_next(struct queue *q)
{
    if ((q->host_count & (q->host_count - 1)) == 0) /* 0, 1, 2, 4, 8 ...: full */
        q->hosts = mem_resize(q->hosts, q->host_count ? 2 * q->host_count : 1, sizeof *q->hosts);
    return (uint32_t)++q->host_count;
}

uint32_t host_number(struct queue *q, const char *name)
{
    uint32_t *bucket = find_bucket(q, name), number = *bucket;
    while (number && strcmp(q->hosts[number - 1].name, name) != 0)
        number = q->hosts[number - 1].next;
    if (!number) {
        number = q->host_count < HOSTS_MAX ? take_next(q) : take_oldest(q);
        if (!number)
            return 0;
        struct host *h = host_find(q, number);
        *h = (struct host){.next = *bucket};
        snprintf(h->name, sizeof h->name, "%s", name);
        *bucket = number;
    }
    host_find(q, number)->seen_ms = q->now_ms;
    return number;
}

void host_leave(struct queue *q, uint32_t number)
{
    struct host *h = host_find(q, number);
    if (h)
        h->seen_ms = q->now_ms;
}

const char *host_name(const struct queue *q, uint32_t number)
{
    const struct host *h = host_find(q, number);
    return h ? h->name : "an unknown machine";
}

/* --- quarantine ------------------------------------------------------------------------------ */

int64_t host_quarantine_ms(const struct queue *q, uint32_t number)
{
    const struct host *h = host_find(q, number);
    return h && h->quarantine_until_ms > q->now_ms ? h->quarantine_until_ms - q->now_ms : 0;
}

uint32_t host_retry_ms(const struct queue *q, uint32_t number)
{
    int64_t left_ms = host_quarantine_ms(q, number);
    return left_ms > 0 && left_ms < RETRY_MS ? (uint32_t)left_ms : RETRY_MS;
}

static void refuse_worker(struct queue *q, struct worker *w, const struct host *h)
{
    struct queue_action *a = action_add(q, ACTION_REFUSE);
    a->worker = w->number;
    a->retry_ms = host_retry_ms(q, w->host_id);
    snprintf(a->text, sizeof a->text,
             "the broker has temporarily stopped giving work to this machine: %s", h->reason);
    worker_event(q, w, WORKER_DIE, h->reason);
}

void host_quarantine(struct queue *q, uint32_t number, const char *fmt, ...)
{
    struct host *h = host_find(q, number);
    if (!h)
        return;
    FORMAT_ARGUMENTS(h->reason, sizeof h->reason, fmt);
    unsigned doublings = h->quarantines < DOUBLINGS_MAX ? h->quarantines : DOUBLINGS_MAX;
    h->quarantines++;
    h->quarantine_until_ms = q->now_ms + ((int64_t)QUARANTINE_MS << doublings);
    action_alarm(q, "the machine %s receives no work for the next %d minutes: %s", h->name,
                 10 << doublings, h->reason);
    for (size_t i = 0; i < q->worker_count; i++) {
        struct worker *w = q->workers[i];
        if (w->host_id == number && w->state != WORKER_GONE)
            refuse_worker(q, w, h);
    }
}
