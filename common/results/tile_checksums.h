#ifndef COMMON_RESULTS_TILE_CHECKSUMS_H
#define COMMON_RESULTS_TILE_CHECKSUMS_H

#include "common/job/job.h"

/* Compares the values, errors and statuses in the folder of a finished job with the checksums in
 * its tiles.crc. Nothing is changed. A tile that cannot be read counts as damaged. */

/* Checks `count` tiles from `first` on, and returns the number of damaged ones. Lists those in
 * `damaged`, which is NULL or has room for `count` tiles. */
size_t tile_checksums_find_damage(const char *folder, const struct job *job, uint32_t first,
                                  uint32_t count, uint32_t *damaged);

/* Whether all tiles are intact. */
bool tile_checksums_match(const char *folder, const struct job *job);

#endif
