/* See checkpoints.h. */
#include "broker/job/checkpoints.h"

#include "common/base/search.h"
#include "common/job/search_keys.h"
#include "common/protocol/wire.h"
#include <string.h>

enum stage { STAGE_OPEN, STAGE_RECEIVED, STAGE_STORED, STAGE_IN_PIECE };

/* Without "carry", the whole tile counts as one line, which may have gaps and has no state. */
struct tile_checkpoint {
    uint32_t tile, points, line_points;
    struct arrays results; /* of the whole tile */
    uint8_t *stage;        /* [points] */
    struct buf *state;     /* [points / line_points] */
    struct buf offer;
};

/* ---- tiles ---- */

static size_t find_place(const struct checkpoints *c, uint32_t tile)
{
    return SEARCH_FIRST(0, c->count, i, c->tiles[i].tile < tile);
}

static struct tile_checkpoint *find_tile(const struct checkpoints *c, uint32_t tile)
{
    const size_t at = find_place(c, tile);
    return at < c->count && c->tiles[at].tile == tile ? &c->tiles[at] : NULL;
}

static struct tile_checkpoint *add_tile(struct checkpoints *c, const struct job *job, uint32_t tile)
{
    struct tile_checkpoint *t = find_tile(c, tile);
    if (t != NULL)
        return t;
    const size_t at = find_place(c, tile);
    c->tiles = mem_resize(c->tiles, c->count + 1, sizeof *c->tiles);
    t = &c->tiles[at];
    memmove(t + 1, t, (c->count++ - at) * sizeof *t);
    *t = (struct tile_checkpoint){.tile = tile, .points = (uint32_t)job_tile_points(job, tile)};
    t->line_points = job_has_carry(job) ? (uint32_t)job_columns(job) : t->points;
    arrays_init(&t->results, job, t->points, job->errors);
    t->stage = mem_alloc(t->points, sizeof *t->stage);
    t->state = mem_alloc(t->points / t->line_points, sizeof *t->state);
    return t;
}

static void free_tile(struct tile_checkpoint *t)
{
    for (size_t line = 0; line < t->points / t->line_points; line++)
        buf_fini(&t->state[line]);
    arrays_fini(&t->results);
    mem_free(t->stage);
    mem_free(t->state);
    buf_fini(&t->offer);
}

static uint32_t count_stage(const struct tile_checkpoint *t, uint32_t first, uint32_t count,
                            enum stage stage)
{
    uint32_t found = 0;
    for (uint32_t i = first; i < first + count; i++)
        found += t->stage[i] == stage;
    return found;
}

void checkpoints_fini(struct checkpoints *c)
{
    for (size_t i = 0; i < c->count; i++)
        free_tile(&c->tiles[i]);
    mem_free(c->tiles);
    *c = (struct checkpoints){0};
}

/* ---- changes ---- */

static void fill_open_points(struct tile_checkpoint *t, const struct job *job,
                             const struct piece_data *run, const void *state, size_t state_bytes)
{
    const struct arrays from = piece_data_arrays(job, run);
    for (uint32_t i = 0; i < run->count; i++) {
        if (t->stage[run->first + i] != STAGE_OPEN)
            continue;
        arrays_copy(job, &from, i, 1, &t->results, run->first + i);
        t->stage[run->first + i] = STAGE_RECEIVED;
    }
    struct buf *line = &t->state[run->first / t->line_points];
    buf_fini(line);
    if (state_bytes > 0)
        buf_add(line, state, state_bytes);
}

/* Whether the finished points of the line would be exactly its first or its last line_length. */
static bool extends_line(const struct tile_checkpoint *t, const struct checkpoint_run *run,
                         uint32_t added)
{
    const uint32_t start = run->first - run->first % t->line_points, length = run->line_length;
    const uint32_t rest = t->line_points - length;
    const bool is_forward = run->first + run->count == start + length &&
                            count_stage(t, start, length, STAGE_OPEN) == added;
    const bool is_backward =
        run->first == start + rest && count_stage(t, start + rest, length, STAGE_OPEN) == added;
    return (is_forward || is_backward) &&
           count_stage(t, start, t->line_points, STAGE_OPEN) == rest + added;
}

bool checkpoints_add(struct checkpoints *c, const struct job *job, const struct checkpoint_run *run)
{
    struct tile_checkpoint *t = add_tile(c, job, run->tile);
    const uint32_t added = count_stage(t, run->first, run->count, STAGE_OPEN);
    if (added == 0 || (job_has_carry(job) && !extends_line(t, run, added)))
        return false;
    struct piece_data *piece = piece_data_create(job, run->tile, run->first, run->count);
    const struct arrays to = piece_data_arrays(job, piece);
    checkpoint_run_copy(run, job, run->first, run->count, &to);
    piece_data_correct_statuses(job, piece);
    fill_open_points(t, job, piece, run->state, run->state_bytes);
    piece_data_destroy_list(piece);
    c->has_changed = true;
    return true;
}

void checkpoints_restore(struct checkpoints *c, const struct job *job, const struct piece_data *run)
{
    fill_open_points(add_tile(c, job, run->tile), job, run, run->state.data, run->state.len);
    checkpoints_note_durable(c, run);
}

void checkpoints_remove(struct checkpoints *c, uint32_t tile)
{
    struct tile_checkpoint *t = find_tile(c, tile);
    if (t == NULL)
        return;
    c->stored_points -= count_stage(t, 0, t->points, STAGE_STORED);
    free_tile(t);
    c->count--;
    memmove(t, t + 1, (size_t)(c->tiles + c->count - t) * sizeof *t);
    c->has_changed = true;
}

/* ---- runs ---- */

/* Advances to the next run of the tile. A zeroed run stands before the first one. */
static bool find_next_run(const struct tile_checkpoint *t, struct checkpoint_run *run)
{
    uint32_t first = run->first + run->count;
    while (first < t->points && t->stage[first] == STAGE_OPEN)
        first++;
    if (first == t->points)
        return false;
    uint32_t end = first + 1;
    while (end % t->line_points != 0 && t->stage[end] != STAGE_OPEN)
        end++;
    const struct buf *state = &t->state[first / t->line_points];
    *run = (struct checkpoint_run){.tile = t->tile,
                                   .first = first,
                                   .count = end - first,
                                   .state_bytes = (uint32_t)state->len,
                                   .state = state->data};
    return true;
}

static struct piece_data *copy_run(const struct tile_checkpoint *t, const struct job *job,
                                   const struct checkpoint_run *run)
{
    struct piece_data *piece = piece_data_create(job, t->tile, run->first, run->count);
    const struct arrays to = piece_data_arrays(job, piece);
    arrays_copy(job, &t->results, run->first, run->count, &to, 0);
    piece->kind = PIECE_KIND_CHECKPOINT;
    piece->is_written = count_stage(t, run->first, run->count, STAGE_RECEIVED) == 0;
    if (run->state_bytes > 0)
        buf_add(&piece->state, run->state, run->state_bytes);
    return piece;
}

struct piece_data *checkpoints_list(struct checkpoints *c, const struct job *job)
{
    struct piece_data *list = NULL, **end = &list;
    for (size_t i = 0; i < c->count; i++)
        for (struct checkpoint_run run = {0}; find_next_run(&c->tiles[i], &run);
             end = &(*end)->next)
            *end = copy_run(&c->tiles[i], job, &run);
    c->has_changed = false;
    return list;
}

void checkpoints_note_durable(struct checkpoints *c, const struct piece_data *piece)
{
    const enum stage stage = piece->kind == PIECE_KIND_CHECKPOINT ? STAGE_STORED : STAGE_IN_PIECE;
    struct tile_checkpoint *t = find_tile(c, piece->tile);
    if (t == NULL)
        return;
    c->stored_points -= count_stage(t, piece->first, piece->count, STAGE_STORED);
    for (uint32_t i = piece->first; i < piece->first + piece->count; i++)
        if (t->stage[i] != STAGE_OPEN && t->stage[i] < stage)
            t->stage[i] = (uint8_t)stage;
    c->stored_points += count_stage(t, piece->first, piece->count, STAGE_STORED);
}

bool checkpoints_offer(struct checkpoints *c, const struct job *job, uint32_t tile, uint32_t first,
                       uint32_t count)
{
    struct tile_checkpoint *t = find_tile(c, tile);
    if (t == NULL || count_stage(t, first, count, STAGE_OPEN) == count)
        return false;
    buf_clear(&t->offer);
    for (struct checkpoint_run run = {0}; find_next_run(t, &run);) {
        const struct arrays from = arrays_from(&t->results, job, run.first);
        const size_t bytes = checkpoint_run_measure(&run, job);
        run.line_length = job_has_carry(job) ? run.count : 0;
        if (t->offer.len + bytes <= WIRE_INPUT_MAX)
            checkpoint_run_encode(&run, job, &from, buf_grow(&t->offer, bytes));
    }
    return true;
}

struct buf checkpoints_get_offer(const struct checkpoints *c, uint32_t tile)
{
    const struct tile_checkpoint *t = find_tile(c, tile);
    return t != NULL ? t->offer : (struct buf){0};
}
