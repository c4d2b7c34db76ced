#ifndef COMMON_JOB_TILES_H
#define COMMON_JOB_TILES_H

#include "common/job/job.h"

/* The limit on a tile's bytes leaves the tiles of a long time series with too few points for the
 * solver's lanes. One thread of a worker then solves several tiles together. */

#define JOB_NARROW_LANES 4 /* of the narrowest integrators */

/* Returns how many tiles it takes to fill those lanes; mostly 1. */
uint32_t job_count_joint_tiles(const struct job *job);

/* As job_cut_tiles, but without fitting the tiles to the lanes. */
void job_cut_unfitted_tiles(struct job *job);

#endif
