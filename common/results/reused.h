#ifndef COMMON_RESULTS_REUSED_H
#define COMMON_RESULTS_REUSED_H

#include "common/base/buf.h"
#include <stdint.h>
#include <string.h>

/* The file with the results that a job takes over from another one (PROTOCOL.md, section 7). The
 * client writes it, the broker stores it, and a worker merges one block of it into each tile.
 * A finished job keeps only the header.
 *
 *   file:   header, u64 offset of each tile's block, u64 size of the file, blocks
 *   block:  empty, or: u32 CRC-32C of the rest, u8 status of each point of the tile (0: not
 *           reused), then for each output the values and the errors of the reused points */

#define REUSED_FILE  "reused.bin"
#define REUSED_MAGIC UINT64_C(0x3165737565525348) /* "HSReuse1" */

struct reused_header {
    uint64_t magic;
    uint64_t uid; /* of the job that takes the results */
    uint64_t points;
};

/* Returns the number of reused points from the start of the file, or 0 if it is no such file. */
static inline uint64_t reused_count(const struct buf *start)
{
    struct reused_header header = {0};
    if (start->len >= sizeof header)
        memcpy(&header, start->data, sizeof header);
    return header.magic == REUSED_MAGIC ? header.points : 0;
}

/* Returns where the file has the offset of a tile's block. */
static inline uint64_t reused_index_offset(uint32_t tile)
{
    return sizeof(struct reused_header) + (uint64_t)tile * sizeof(uint64_t);
}

#endif
