/* Workers that die or hang, and tiles that kill them. When a worker dies, the tiles that its
 * threads were solving are blamed, not all it held. A tile that was blamed DEATHS_TO_CUT times is
 * cut into halves, and so on down to the single point; a point that still kills is marked failed,
 * and the job goes on. An eviction looks like a crash, so `resume` tries such points again. */
#include "broker/scheduler/internal.h"

#include <stdio.h>
#include <string.h>

enum {
    DEATHS_TO_CUT = 2,  /* of a tile, or of a piece */
    DEATHS_TO_FAIL = 3, /* of a single point that was alone there */
    /* Of one line of "carry". Its parts have no checkpoints, and each repeats its beginning. */
    DEATHS_TO_CUT_LINE = 10,
};

/* Marks a single point that kills as failed, and keeps the failed points in order. */
static void fail_point(struct queue *q, struct job_entry *j, struct split_tile *s, struct piece *p)
{
    piece_event(q, s, p, PIECE_FAIL);
    s->failed = mem_resize(s->failed, s->failed_count + 1, sizeof *s->failed);
    size_t at = s->failed_count++;
    for (; at > 0 && s->failed[at - 1] > p->first; at--)
        s->failed[at] = s->failed[at - 1];
    s->failed[at] = p->first;
    action_alarm(q,
                 "in job %u, workers were repeatedly lost at one point, which is marked as failed "
                 "(tile %u, point %u)",
                 j->id, s->tile, p->first);
    failure_check_pieces(q, j, s);
}

static unsigned count_deaths_to_cut(const struct job_entry *j, uint32_t points)
{
    return j->has_lines && points == j->column_count ? DEATHS_TO_CUT_LINE : DEATHS_TO_CUT;
}

static void bisect_piece(struct queue *q, const struct job_entry *j, struct split_tile *s,
                         struct piece *p)
{
    const uint32_t lines = p->count / job_line_points(j);
    p->is_suspect = true;
    p->deaths = 0;
    if (p->count > 1)
        piece_split(q, s, p, lines > 1 ? lines / 2 * job_line_points(j) : p->count / 2);
}

static void blame_piece(struct queue *q, struct job_entry *j, struct split_tile *s, struct piece *p)
{
    const bool is_isolated = p->count == 1 && p->is_suspect;
    if (++p->deaths < (is_isolated ? DEATHS_TO_FAIL : count_deaths_to_cut(j, p->count))) {
        if (p->state == PIECE_OPEN) /* else a copy is still being solved */
            piece_event(q, s, p, PIECE_BLAME);
        return;
    }
    split_recall_piece(q, j, (struct queue_piece){s->tile, p->first, p->count});
    if (is_isolated)
        fail_point(q, j, s, p);
    else
        bisect_piece(q, j, s, p);
}

static void cut_tile(struct queue *q, struct job_entry *j, uint32_t tile)
{
    struct split_tile *s = split_leased_tile(q, j, tile);
    bisect_piece(q, j, s, s->pieces);
    action_alarm(q,
                 "%u workers crashed or hung while solving job %u; the broker is splitting their "
                 "part of the grid (tile %u) to find the faulty point",
                 count_deaths_to_cut(j, job_points_in(j, tile)), j->id, s->tile);
}

static void blame_tile(struct queue *q, struct job_entry *j, uint32_t tile)
{
    struct split_tile *s = piece_add_tile(j, tile);
    if (++s->deaths < count_deaths_to_cut(j, job_points_in(j, tile)) ||
        !tile_can(&j->tiles, tile, TILE_SPLIT))
        return;
    cut_tile(q, j, tile);
}

void failure_forget_pieces(struct queue *q, struct job_entry *j, uint32_t tile)
{
    struct split_tile *s = piece_find_tile(j, tile);
    if (tile_get(&j->tiles, tile) != TILE_CUT || !s)
        return;
    job_tile_event(q, j, tile, TILE_ARRIVE);
    struct queue_action *a = action_add(q, ACTION_FORGET_PIECES);
    a->job = j->id;
    a->tile = tile;
}

void failure_check_pieces(struct queue *q, struct job_entry *j, const struct split_tile *s)
{
    if (tile_get(&j->tiles, s->tile) != TILE_CUT)
        return;
    for (size_t i = 0; i < s->piece_count; i++)
        if (s->pieces[i].state == PIECE_OPEN || s->pieces[i].state == PIECE_LEASED)
            return;
    job_tile_event(q, j, s->tile, TILE_ARRIVE);
    struct queue_action *a = action_add(q, ACTION_STORE_PIECES);
    a->job = j->id;
    a->tile = s->tile;
}

const uint32_t *scheduler_tile_failed_points(const struct queue *q, uint32_t job, uint32_t tile,
                                             size_t *count)
{
    const struct job_entry *j = job_find(q, job);
    const struct split_tile *s = j ? piece_find_tile(j, tile) : NULL;
    *count = s ? s->failed_count : 0;
    return s ? s->failed : NULL;
}

static void blame_one(struct queue *q, const struct blamed *b)
{
    struct job_entry *j = job_find(q, b->job);
    if (!j || job_state_is_over(j->state))
        return;
    struct split_tile *s = piece_find_tile(j, b->tile);
    struct piece *p = b->count && s ? piece_find(s, b->first, b->count) : NULL;
    if (p && (p->state == PIECE_OPEN || p->state == PIECE_LEASED))
        blame_piece(q, j, s, p);
    else if (!b->count)
        blame_tile(q, j, b->tile);
}

/* Adds to the list, but once for a tile that the worker has under two tokens (after a lease that
 * was thought lost). */
static bool list_one(struct blamed *list, uint32_t n, struct blamed b)
{
    for (uint32_t i = 0; i < n; i++)
        if (memcmp(&list[i], &b, sizeof b) == 0)
            return false;
    list[n] = b;
    return true;
}

/* Lists the tiles that the worker's threads were solving: it takes them in the order of its leases,
 * so these are the first without a result. Some more may have been solved and kept back for a
 * moment; pieces never are. */
static void list_blamed(struct worker *w)
{
    uint32_t n = 0, tasks = w->threads;
    const struct lease *at = w->first;
    while (at && at->pending == 0)
        at = at->next;
    if (at && !at->count && !lease_is_joint(at))
        tasks += WIRE_GATHER(w->threads) - 1;
    for (const struct lease *l = w->first; l && tasks > 0; l = l->next) {
        if (lease_count_long(l) > 0 && lease_count_suspended(l, w->threads) == lease_count_long(l))
            continue;
        const uint32_t before = n, most = n + lease_count_tiles(l, tasks);
        w->blamed = mem_resize(w->blamed, most + 1, sizeof *w->blamed);
        for (uint32_t i = 0; i < l->tile_count && n < most; i++)
            if (l->tile[i] == LEASE_PENDING && !(l->flags & WIRE_LEASE_VERIFY))
                n += list_one(w->blamed, n,
                              (struct blamed){l->job, l->first_tile + i, l->first, l->count});
        tasks -= lease_count_tasks(l, n - before);
    }
    w->blamed_count = n;
}

void failure_end_worker(struct queue *q, struct worker *w, bool broke)
{
    char reason[sizeof w->reason];
    memcpy(reason, w->reason, sizeof reason);
    w->blamed_count = 0;
    if (broke)
        list_blamed(w);
    worker_event(q, w, WORKER_DIE, reason);
    w->lost = true;
    for (size_t i = 0; i < w->blamed_count; i++)
        blame_one(q, &w->blamed[i]);
    action_alarm(q, "worker %u (%s, process %u) has been lost: %s", w->number, w->host, w->pid,
                 w->reason);
}

static void forgive_one(struct queue *q, const struct blamed *b)
{
    struct job_entry *j = job_find(q, b->job);
    struct split_tile *s = j ? piece_find_tile(j, b->tile) : NULL;
    struct piece *p = s && b->count ? piece_find(s, b->first, b->count) : NULL;
    if (p && p->deaths > 0)
        p->deaths--;
    else if (s && !b->count && s->deaths > 0 && tile_get(&j->tiles, b->tile) != TILE_CUT)
        s->deaths--;
}

void failure_forgive_worker(struct queue *q, struct worker *w)
{
    for (size_t i = 0; i < w->blamed_count; i++)
        forgive_one(q, &w->blamed[i]);
    w->blamed_count = 0;
}

void scheduler_host_disconnected(struct queue *q, int64_t now_ms, const char *host)
{
    struct worker *latest = NULL;
    q->now_ms = now_ms;
    for (size_t i = 0; i < q->worker_count; i++) {
        struct worker *w = q->workers[i];
        if (strcmp(w->host, host) == 0 && (!latest || w->heard_ms > latest->heard_ms))
            latest = w;
    }
    if (!latest)
        return;
    if (latest->state == WORKER_GONE) {
        failure_forgive_worker(q, latest);
        return;
    }
    snprintf(latest->reason, sizeof latest->reason, "its connection has failed");
    failure_end_worker(q, latest, false);
}

void failure_end_lease(struct queue *q, struct lease *l)
{
    struct worker *w = worker_find(q, l->worker);
    struct blamed b = {l->job, l->first_tile, l->first, l->count};
    while (b.tile < l->first_tile + l->tile_count &&
           l->tile[b.tile - l->first_tile] != LEASE_PENDING)
        b.tile++;
    action_alarm(
        q, "worker %u (%s) has stopped making progress on job %u (tile %u); its work is reassigned",
        w->number, w->host, b.job, b.tile);
    if (l->count)
        action_release(q, w, l->token);
    else
        action_drop(q, w, l->job, l->first_tile, l->tile_count);
    bool verify = l->flags & WIRE_LEASE_VERIFY;
    lease_end(q, l);
    if (!verify)
        blame_one(q, &b);
}
