#ifndef COMMON_SOLVER_NOISE_PATHS_BLOCKS_H
#define COMMON_SOLVER_NOISE_PATHS_BLOCKS_H

#include "common/solver/noise/paths/group.h"

/* Blocks of 64 paths, while no level (level.h) works on them. Each path has its own stream of
 * random numbers, which depends on the seed and its number, but not on the point. Transparent. */

struct path_block {
    struct path_streams streams;
    uint32_t path[PATH_LANES]; /* the place of each lane's path in its group */
    /* For exact paths, those of the coarse level are NULL. */
    path_row *rows[LEVELS]; /* the states and the distances */
    path_set *sets[LEVELS]; /* live, holds and unfound of struct block_view */
};

/* The numbers that are recorded for each path and level. */
size_t blocks_count_records(const struct model *m);
/* The memory of a block for each level, with its records. */
size_t blocks_count_bytes(const struct scheme *s);
size_t blocks_count_sets(const struct scheme *s);

/* Returns an owned array. */
struct path_block *blocks_create(const struct scheme *s, size_t count, size_t levels);
void blocks_destroy(struct path_block *blocks, size_t count);

/* Starts the streams of block `number` of the mesh's point. */
void blocks_seed_streams(struct path_streams *streams, const struct mesh *mesh, uint64_t number);

/* Makes it block `number` of the mesh's point, and block `place` of its group. */
void blocks_seed(struct path_block *b, const struct mesh *mesh, size_t place, uint64_t number);

static inline path_set blocks_find_running(const struct path_block *b)
{
    return *b->sets[LEVEL_FINE] | (b->sets[LEVEL_COARSE] != NULL ? *b->sets[LEVEL_COARSE] : 0);
}

void blocks_move_path(const struct scheme *s, struct path_block *to, uint64_t lane,
                      const struct path_block *from, uint64_t old_lane);

/* These make it the block of a level: without its rows, within a segment; with its rows; or at the
 * initial time, where its paths start. */
void blocks_view(struct level *l, struct path_block *b, size_t level, size_t segment);
void blocks_load(struct level *l, struct path_block *b, size_t level, size_t segment);
void blocks_start(struct level *l, struct path_block *b, size_t level);

/* Also notes a path that has diverged. */
void blocks_save(struct level *l, struct path_block *b, size_t level);

#endif
