#ifndef BROKER_JOB_CHECKPOINTS_H
#define BROKER_JOB_CHECKPOINTS_H

#include "broker/results/piece_data.h"
#include "common/results/checkpoint_run.h"

/* The checkpoints of one job's unfinished tiles, in memory: their finished points, and the states
 * from which their lines of "carry" continue. A point that is here never changes, and a line only
 * grows. A zeroed struct is empty. */

struct checkpoints {
    struct tile_checkpoint *tiles; /* in ascending order */
    size_t count;
    uint64_t stored_points; /* that are durable, and belong to no stored piece */
    bool has_changed;       /* since checkpoints_list */
    bool is_being_stored;
    int64_t next_store_ms;
};

void checkpoints_fini(struct checkpoints *c);

/* Adds a worker's run, which must fit the job. Returns whether it had new points. A run that would
 * leave a gap in its line is ignored. */
bool checkpoints_add(struct checkpoints *c, const struct job *job,
                     const struct checkpoint_run *run);
/* Adds a run that storage has found. */
void checkpoints_restore(struct checkpoints *c, const struct job *job,
                         const struct piece_data *run);
void checkpoints_remove(struct checkpoints *c, uint32_t tile);

/* Returns the runs of all tiles as an owned list, for storage. */
struct piece_data *checkpoints_list(struct checkpoints *c, const struct job *job);
/* Notes that such a run, or the result of a piece, is durable. */
void checkpoints_note_durable(struct checkpoints *c, const struct piece_data *piece);

/* Prepares the checkpoint of a tile for a worker that is leased these points of it. Returns false
 * if none of them is finished. */
bool checkpoints_offer(struct checkpoints *c, const struct job *job, uint32_t tile, uint32_t first,
                       uint32_t count);
/* Returns the encoded runs of the tile's latest offer, borrowed until the next call. They do not
 * follow later changes, so that they can be fetched in parts. */
struct buf checkpoints_get_offer(const struct checkpoints *c, uint32_t tile);

#endif
