/* Spot checks: tiles that are computed again on another host, to find hosts whose numbers are
 * wrong.
 *
 * One durable tile in verify_one_in is drawn (by a hash that workers cannot foresee). The second
 * host's bytes are compared with what is stored. When they differ, a third host decides. The host
 * that stands alone is put in quarantine, all other tiles that it has computed are drawn, and its
 * wrong tile is computed anew. All of this is in memory: a restart forgets it. */
#include "broker/scheduler/internal.h"

/* Whether some points of the tile may kill a worker: it came in pieces. */
static bool may_kill(const struct job_entry *j, uint32_t tile)
{
    const struct split_tile *s = piece_find_tile(j, tile);
    return s && s->piece_count > 0;
}

static uint64_t mix_bits(uint64_t x)
{
    x = (x ^ x >> 33) * 0xff51afd7ed558ccdu;
    x = (x ^ x >> 33) * 0xc4ceb9fe1a85ec53u;
    return x ^ x >> 33;
}

void scheduler_verify_draw(struct queue *q, struct job_entry *j, uint32_t tile)
{
    uint32_t one_in = q->config.verify_one_in, author = tile_author(&j->tiles, tile);
    bool drawn =
        one_in > 0 && author > 0 && mix_bits(q->salt ^ (uint64_t)j->id << 32 ^ tile) % one_in == 0;
    if (j->state == JOB_FAILED || j->state == JOB_CANCELLED || j->bits_vary || may_kill(j, tile))
        return;
    if (drawn || host_quarantine_ms(q, author) > 0)
        verify_list_add(q, j, tile);
}

/* --- handing out ----------------------------------------------------------------------------- */

static bool may_check(const struct worker *w, const struct verification *v)
{
    return v->worker == 0 && w->host_id != 0 && w->host_id != v->author && w->host_id != v->second;
}

static struct verification *find_for(const struct queue *q, const struct worker *w,
                                     struct job_entry **job)
{
    for (struct job_entry *j = q->verify_first; j; j = j->verify_next) {
        if (!(job_is_live(j) || j->state == JOB_FINISHING || j->state == JOB_DONE) ||
            !worker_can_work(w, j->id))
            continue;
        for (size_t k = 0; k < j->verify_count; k++) {
            if (!may_check(w, &j->verify_list[k]))
                continue;
            *job = j;
            return &j->verify_list[k];
        }
    }
    return NULL;
}

bool scheduler_verify_give(struct queue *q, struct worker *w)
{
    struct job_entry *j;
    struct verification *v = q->verify_open > 0 && q->host_count > 1 ? find_for(q, w, &j) : NULL;
    if (!v)
        return false;
    verify_list_assign(q, v, w->number);
    struct lease *l = lease_begin_apart(q, w, j, v->tile, job_points_in(j, v->tile));
    l->flags = WIRE_LEASE_VERIFY;
    lease_send(q, w, j, l);
    return true;
}

/* --- judging --------------------------------------------------------------------------------- */

/* Draws all tiles that the host has computed. */
static void draw_all_of(struct queue *q, uint32_t host)
{
    for (size_t i = 0; i < q->job_count; i++) {
        struct job_entry *j = q->jobs[i];
        if (j->state == JOB_FAILED || j->state == JOB_CANCELLED || !j->tiles.author)
            continue;
        for (uint32_t t = 0; t < j->tiles.count; t++)
            if (tile_author(&j->tiles, t) == host && tile_get(&j->tiles, t) == TILE_DONE &&
                !may_kill(j, t))
                verify_list_add(q, j, t);
    }
}

static void convict_host(struct queue *q, struct job_entry *j, uint32_t tile, uint32_t guilty,
                         uint32_t one, uint32_t other)
{
    if (host_quarantine_ms(q, guilty) == 0)
        host_quarantine(
            q, guilty,
            "its result for job %u (tile %u) differs from the result that both %s and %s computed",
            j->id, tile, host_name(q, one), host_name(q, other));
    draw_all_of(q, guilty);
}

static void compare_third(struct queue *q, struct job_entry *j, struct verification *v,
                          const struct worker *w, bool same, uint32_t crc)
{
    struct verification was = *v;
    verify_list_remove(q, j, v);
    if (same) {
        convict_host(q, j, was.tile, was.second, was.author, w->host_id);
    } else if (crc == was.crc) {
        convict_host(q, j, was.tile, was.author, was.second, w->host_id);
        struct queue_action *a = action_add(q, ACTION_DISTRUST);
        a->job = j->id;
        a->tile = was.tile;
    } else {
        action_alarm(q,
                     "for the same part of job %u (tile %u), the machines %s, %s and %s computed "
                     "three different results",
                     j->id, was.tile, host_name(q, was.author), host_name(q, was.second),
                     host_name(q, w->host_id));
    }
}

void scheduler_verify_compare(struct queue *q, struct job_entry *j, uint32_t tile,
                              const struct worker *w, bool same, uint32_t crc)
{
    struct verification *v = verify_list_find(j, tile);
    if (v && v->worker == w->number)
        verify_list_assign(q, v, 0);
    else if (v && (!may_check(w, v) || same))
        return; /* a straggler of the same host, or one that adds nothing */
    if (j->bits_vary) {
        verify_list_remove_tile(q, j, tile);
        return;
    }
    if (!same)
        action_alarm(q,
                     "a repeated computation of job %u (tile %u) by worker %u (%s) gave a result "
                     "that differs from the one computed by %s",
                     j->id, tile, w->number, w->host, host_name(q, tile_author(&j->tiles, tile)));
    if (j->state == JOB_FAILED || j->state == JOB_CANCELLED) {
        return; /* it will not be read */
    } else if (v && v->second) {
        compare_third(q, j, v, w, same, crc);
    } else if (same) {
        if (v)
            verify_list_remove(q, j, v);
    } else {
        v = verify_list_add(q, j, tile);
        v->second = w->host_id;
        v->crc = crc;
    }
}
