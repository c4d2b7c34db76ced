/* The states of a piece:
 *
 *          LEASE             ARRIVE             STORE
 *    OPEN -----> LEASED -----------> ARRIVED ---------> STORED
 *    |  ^           |
 *    |  +--RELEASE--+      BLAME, SPLIT: stays OPEN (SPLIT: as the first part of itself)
 *    +--FAIL--> FAILED     STORE from OPEN: the piece was found on disk */
#include "broker/queue/piece.h"

#include "broker/queue/ready.h"

#include <string.h>

enum { NO = 0xff };

/* clang-format off */
static const uint8_t next_state[PIECE_FAILED + 1][PIECE_EVENTS] = {
    /*                 LEASE         RELEASE     ARRIVE         STORE         BLAME       SPLIT       FAIL */
    [PIECE_OPEN]    = {PIECE_LEASED, NO,         NO,            PIECE_STORED, PIECE_OPEN, PIECE_OPEN, PIECE_FAILED},
    [PIECE_LEASED]  = {NO,           PIECE_OPEN, PIECE_ARRIVED, NO,           NO,         NO,         NO},
    [PIECE_ARRIVED] = {NO,           NO,         NO,            PIECE_STORED, NO,         NO,         NO},
    [PIECE_STORED]  = {NO,           NO,         NO,            NO,           NO,         NO,         NO},
    [PIECE_FAILED]  = {NO,           NO,         NO,            NO,           NO,         NO,         NO},
};
/* clang-format on */

static bool allows_event(unsigned state, unsigned event)
{
    return next_state[state][event] != NO;
}

static const char *const state_names[] = {"open", "leased", "arrived", "stored", "failed"};
static const char *const event_names[] = {"lease", "release", "arrive", "store",
                                          "blame", "split",   "fail"};
const struct queue_table_view piece_view = {"piece",     PIECE_FAILED + 1, PIECE_EVENTS,
                                            state_names, event_names,      allows_event};

struct split_tile *piece_find_tile(const struct job_entry *j, uint32_t tile)
{
    for (size_t i = 0; i < j->split_count; i++)
        if (j->split_tiles[i].tile == tile)
            return &j->split_tiles[i];
    return NULL;
}

struct piece *piece_find(const struct split_tile *h, uint32_t first, uint32_t count)
{
    for (size_t i = 0; i < h->piece_count; i++)
        if (h->pieces[i].first == first && h->pieces[i].count == count)
            return &h->pieces[i];
    return NULL;
}

/* Whether this worker may bisect the tile. One worker does, and has nothing else meanwhile, so that
 * its death is surely due to its piece. In a slow job, idle workers help. */
static bool may_bisect(const struct queue *q, const struct job_entry *j, const struct split_tile *s,
                       const struct worker *w)
{
    const struct worker *other = worker_find(q, s->bisecting_worker);
    return !other || other == w || other->state == WORKER_GONE || other->hold_bytes == 0 ||
           !worker_can_work(other, j->id) || (j->piece_points > 0 && !worker_has_pending(w));
}

struct piece *piece_find_open(const struct queue *q, const struct job_entry *j,
                              const struct worker *w, struct split_tile **tile)
{
    for (size_t i = 0; i < j->split_count; i++) {
        struct split_tile *s = &j->split_tiles[i];
        if (s->open_points == 0 || s->is_held)
            continue;
        const bool bisects = may_bisect(q, j, s, w);
        for (size_t k = 0; k < s->piece_count; k++) {
            if (s->pieces[k].state == PIECE_OPEN && (bisects || !s->pieces[k].is_suspect)) {
                *tile = s;
                return &s->pieces[k];
            }
        }
    }
    return NULL;
}

static bool keeps_from(const struct split_tile *s, uint32_t worker)
{
    for (size_t i = 0; i < s->piece_count; i++)
        if (s->pieces[i].worker == worker)
            return true;
    return false;
}

bool piece_is_kept_from(const struct queue *q, uint32_t worker)
{
    for (size_t i = 0; i < q->job_count; i++) {
        const struct job_entry *j = q->jobs[i];
        for (size_t k = 0; k < j->split_count; k++) {
            const struct split_tile *s = &j->split_tiles[k];
            if (tile_get(&j->tiles, s->tile) != TILE_DONE && keeps_from(s, worker))
                return true;
        }
    }
    return false;
}

uint64_t piece_count_stored(const struct job_entry *j)
{
    uint64_t points = 0;
    for (size_t i = 0; i < j->split_count; i++)
        points += j->split_tiles[i].stored_points;
    return points;
}

double piece_open_ns(const struct job_entry *j)
{
    double ns = 0;
    for (size_t i = 0; i < j->split_count; i++) {
        const struct split_tile *s = &j->split_tiles[i];
        const double mapped_ns = job_tile_ns(j, s->tile) / job_points_in(j, s->tile);
        ns += s->open_points * (s->point_ns > 0 ? s->point_ns : mapped_ns);
    }
    return ns;
}

struct split_tile *piece_add_tile(struct job_entry *j, uint32_t tile)
{
    struct split_tile *s = piece_find_tile(j, tile);
    if (s)
        return s;
    j->split_tiles = mem_resize(j->split_tiles, j->split_count + 1, sizeof *j->split_tiles);
    s = &j->split_tiles[j->split_count++];
    *s = (struct split_tile){.tile = tile};
    return s;
}

void piece_remove_tile(struct job_entry *j, uint32_t tile)
{
    struct split_tile *s = piece_find_tile(j, tile);
    if (!s)
        return;
    free(s->pieces);
    free(s->failed);
    j->split_count--;
    memmove(s, s + 1, (size_t)(j->split_tiles + j->split_count - s) * sizeof *s);
}

static void append_piece(struct split_tile *s, struct piece p)
{
    s->pieces = mem_resize(s->pieces, s->piece_count + 1, sizeof *s->pieces);
    s->pieces[s->piece_count++] = p;
}

struct split_tile *piece_cut_tile(struct queue *q, struct job_entry *j, uint32_t tile)
{
    piece_remove_tile(j, tile);
    struct split_tile *s = piece_add_tile(j, tile);
    s->is_held = tile_get(&j->tiles, tile) == TILE_HELD;
    if (s->is_held)
        job_tile_event(q, j, tile, TILE_RELEASE);
    job_tile_event(q, j, tile, TILE_SPLIT);
    s->open_points = job_points_in(j, tile);
    append_piece(s, (struct piece){.count = s->open_points});
    ready_note_work(q);
    return s;
}

struct piece *piece_split(const struct queue *q, struct split_tile *s, struct piece *p,
                          uint32_t count)
{
    if (count >= p->count)
        return p;
    const ptrdiff_t index = p - s->pieces;
    struct piece rest = *p;
    rest.first += count;
    rest.count -= count;
    piece_event(q, s, p, PIECE_SPLIT);
    p->count = count;
    append_piece(s, rest);
    return &s->pieces[index];
}

struct piece *piece_carve(struct queue *q, struct job_entry *j, uint32_t tile, uint32_t first,
                          uint32_t count)
{
    if (tile >= j->tiles.count || count == 0 || (uint64_t)first + count > job_points_in(j, tile))
        return NULL;
    const enum tile_state state = tile_get(&j->tiles, tile);
    if (state != TILE_OPEN && state != TILE_HELD && state != TILE_CUT)
        return NULL;
    struct split_tile *s =
        state == TILE_CUT ? piece_find_tile(j, tile) : piece_cut_tile(q, j, tile);
    for (size_t i = s->piece_count; i-- > 0;) {
        struct piece *p = &s->pieces[i];
        if (p->state != PIECE_OPEN || p->is_suspect || first < p->first ||
            first + count > p->first + p->count)
            continue;
        if (first > p->first) {
            piece_split(q, s, p, first - p->first);
            p = &s->pieces[s->piece_count - 1];
        }
        return piece_split(q, s, p, count);
    }
    return NULL;
}

bool piece_can(const struct piece *p, enum piece_event event)
{
    return allows_event(p->state, event);
}

void piece_event(const struct queue *q, struct split_tile *s, struct piece *p,
                 enum piece_event event)
{
    assert(piece_can(p, event));
    queue_note_event(&q->config, QUEUE_PIECES, p->state, event);
    s->open_points -= p->state == PIECE_OPEN ? p->count : 0;
    p->state = (enum piece_state)next_state[p->state][event];
    s->open_points += p->state == PIECE_OPEN ? p->count : 0;
    s->stored_points += p->state == PIECE_STORED ? p->count : 0;
}

void piece_free_all(struct job_entry *j)
{
    for (size_t i = 0; i < j->split_count; i++) {
        free(j->split_tiles[i].pieces);
        free(j->split_tiles[i].failed);
    }
    free(j->split_tiles);
}
