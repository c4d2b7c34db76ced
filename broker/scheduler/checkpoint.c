/* The effects of checkpoints on scheduling. A checkpoint changes the state of no tile, piece or
 * lease: the work continues, and its result will contain all its points. */
#include "broker/scheduler/internal.h"

static struct lease *find_lease(const struct queue *q, uint32_t worker, uint32_t job,
                                struct queue_piece points)
{
    const struct worker *w = worker_find(q, worker);
    for (struct lease *l = w ? w->first : NULL; l; l = l->next) {
        if (!lease_has(l, job, points.tile) || l->flags & WIRE_LEASE_VERIFY ||
            l->tile[points.tile - l->first_tile] != LEASE_PENDING)
            continue;
        if (l->count == 0 ||
            (points.first >= l->first && points.first + points.count <= l->first + l->count))
            return l;
    }
    return NULL;
}

bool scheduler_checkpoint_wanted(const struct queue *q, uint32_t worker, uint32_t job,
                                 struct queue_piece points)
{
    return find_lease(q, worker, job, points) != NULL;
}

/* Work that advances between the deaths of its workers is not suspected of causing them. If a point
 * does crash them, the checkpoints soon cease to advance. */
static void forgive_deaths(struct queue *q, struct split_tile *s, struct lease *l)
{
    struct piece *p = piece_find(s, l->first, l->count);
    s->deaths = 0;
    if (!p)
        return;
    p->deaths = 0;
    p->is_suspect = l->is_suspect = false;
    ready_add_worker(q, worker_find(q, l->worker));
}

void scheduler_checkpoint_advanced(struct queue *q, uint32_t worker, uint32_t job,
                                   struct queue_piece points)
{
    struct job_entry *j = job_find(q, job);
    struct lease *l = find_lease(q, worker, job, points);
    struct split_tile *s = piece_find_tile(j, points.tile);
    l->checkpoint_ns = l->used_ns;
    l->checkpoint_ms = q->now_ms;
    if (s)
        forgive_deaths(q, s, l);
    if (j->interruptions.tile == points.tile &&
        j->interruptions.line == points.first / j->column_count)
        j->interruptions.count = 0;
}

void scheduler_checkpoint_used(struct queue *q, uint32_t job, uint32_t tile)
{
    struct job_entry *j = job_find(q, job);
    if (j)
        piece_add_tile(j, tile)->is_continued = true;
}

void scheduler_checkpoint_stored(struct queue *q, uint32_t job, uint64_t points)
{
    struct job_entry *j = job_find(q, job);
    if (j)
        j->checkpoint_points = points;
}
