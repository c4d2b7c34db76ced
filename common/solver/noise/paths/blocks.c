/* See blocks.h. */
#include "common/solver/noise/paths/blocks.h"

static size_t count_rows(const struct scheme *s)
{
    return s->sde.size + s->watches.distance.count;
}

size_t blocks_count_records(const struct model *m)
{
    size_t count = 0;
    for (size_t i = 0; i < m->observable_count; i++)
        count += observable_needs_trajectory(&m->observable[i]) ? m->observable[i].length : 0;
    return count;
}

size_t blocks_count_bytes(const struct scheme *s)
{
    return (count_rows(s) + blocks_count_records(s->sde.model)) * sizeof(path_row);
}

size_t blocks_count_sets(const struct scheme *s)
{
    return 1 + s->watches.distance.count + s->watches.count;
}

struct path_block *blocks_create(const struct scheme *s, size_t count, size_t levels)
{
    struct path_block *blocks = mem_alloc_aligned(64, count * sizeof *blocks);
    for (struct path_block *b = blocks; b < blocks + count; b++)
        for (size_t level = 0; level < levels; level++) {
            b->rows[level] = path_rows_create(count_rows(s));
            b->sets[level] = mem_alloc(blocks_count_sets(s), sizeof(path_set));
        }
    return blocks;
}

void blocks_destroy(struct path_block *blocks, size_t count)
{
    for (struct path_block *b = blocks; b < blocks + count; b++)
        for (size_t level = 0; level < LEVELS; level++) {
            mem_free(b->rows[level]);
            mem_free(b->sets[level]);
        }
    mem_free(blocks);
}

void blocks_seed_streams(struct path_streams *streams, const struct mesh *mesh, uint64_t number)
{
    const bool is_replica = mesh->scheme->sde.model->noise->is_replica;
    const uint64_t key = split_mix(split_mix(bits_of(mesh->seed + 0.0), 0) + 1 + is_replica, 0);
    for (size_t k = 0; k < PATH_LANES; k++)
        for (size_t half = 0; half < 2; half++) {
            const uint64_t z = split_mix(key, 2 * (number * PATH_LANES + k) + half);
            streams->word[2 * half][k] = (uint32_t)z;
            streams->word[2 * half + 1][k] = (uint32_t)(z >> 32);
        }
}

void blocks_seed(struct path_block *b, const struct mesh *mesh, size_t place, uint64_t number)
{
    blocks_seed_streams(&b->streams, mesh, number);
    for (size_t k = 0; k < PATH_LANES; k++)
        b->path[k] = (uint32_t)(place * PATH_LANES + k);
}

void blocks_move_path(const struct scheme *s, struct path_block *to, uint64_t lane,
                      const struct path_block *from, uint64_t old_lane)
{
    const size_t rows = count_rows(s), sets = blocks_count_sets(s);
    to->path[lane] = from->path[old_lane];
    for (size_t i = 0; i < 4; i++)
        to->streams.word[i][lane] = from->streams.word[i][old_lane];
    for (size_t level = 0; level < LEVELS && to->rows[level] != NULL; level++) {
        for (size_t i = 0; i < rows; i++)
            to->rows[level][i][lane] = from->rows[level][i][old_lane];
        for (size_t i = 0; i < sets; i++) {
            const path_set bit = from->sets[level][i] >> old_lane & 1;
            to->sets[level][i] = (to->sets[level][i] & ~path_bit(lane)) | bit << lane;
        }
    }
}

void blocks_view(struct level *l, struct path_block *b, size_t level, size_t segment)
{
    path_set *sets = b->sets[level];
    l->block = (struct block_view){.streams = &b->streams,
                                   .path = b->path,
                                   .live = sets,
                                   .holds = sets + 1,
                                   .unfound = sets + 1 + l->scheme->watches.distance.count,
                                   .marks_passed = l->mesh->segment[segment + 1].first_mark};
}

void blocks_load(struct level *l, struct path_block *b, size_t level, size_t segment)
{
    blocks_view(l, b, level, segment);
    l->kernel->copy(l->rows, b->rows[level], count_rows(l->scheme), ALL_PATHS);
    instant_update_watched(l);
}

void blocks_start(struct level *l, struct path_block *b, size_t level)
{
    blocks_view(l, b, level, 0);
    instant_start(l);
    instant_pass_marks(l, 0);
}

void blocks_save(struct level *l, struct path_block *b, size_t level)
{
    const size_t states = l->scheme->sde.model->state_count;
    if (l->outcome == PATHS_DONE && (l->kernel->find_unbounded(l->rows, states) & *l->block.live))
        l->outcome = PATHS_DIVERGED;
    l->kernel->copy(b->rows[level], l->rows, count_rows(l->scheme), ALL_PATHS);
}
