#ifndef CLIENT_RESULTS_TILE_CHECKSUMS_H
#define CLIENT_RESULTS_TILE_CHECKSUMS_H

#include "common/job/job.h"

/* Whether the values, errors and statuses in the folder of a finished run all match the checksums
 * in its tiles.crc. Reads all of them, and changes nothing. */
bool tile_checksums_match(const char *folder, const struct job *job);

#endif
