#ifndef COMMON_RESULTS_PIECE_RECORD_H
#define COMMON_RESULTS_PIECE_RECORD_H

#include "common/base/buf.h"
#include "common/job/job.h"

/* The file that lists the stored pieces of a job's unfinished tiles, with their checksums. The
 * values of the pieces are in the result files. The file exists only while there are such pieces.
 *
 *   file:    u64 magic, u64 uid of the job, records
 *   record:  u32 tile, first, count, crc, status_count; then status_count u8 statuses
 *
 * status_count is `count`, or 0 if all points are POINT_DONE. The checksum continues
 * piece_record_seed over the values and the errors of each output, and then over all statuses.
 *
 * A second file lists the runs of the job's checkpoint (checkpoint_run.h) in the same way. Each of
 * its records ends with u32 revision of the solver, u32 state_bytes, and the state of a line of
 * "carry". The checksum continues over that state. */

enum piece_kind { PIECE_KIND_RESULT, PIECE_KIND_CHECKPOINT, PIECE_KINDS };

enum { PIECE_RECORD_MAGIC_BYTES = 8, PIECE_RECORD_START = 16 };

struct piece_record {
    uint32_t tile, first, count, crc;
    const uint8_t *status;          /* [count], borrowed; NULL if all points are POINT_DONE */
    uint32_t revision, state_bytes; /* only in a checkpoint */
    const void *state;              /* borrowed */
};

const char *piece_record_name_file(enum piece_kind kind);

/* Whether the bytes begin with the magic number of this kind of file. */
bool piece_record_is_file(const struct buf *file, enum piece_kind kind);

/* Appends the beginning of a file. */
void piece_record_begin(struct buf *file, enum piece_kind kind, uint64_t uid);
void piece_record_append(struct buf *file, const struct piece_record *record);

/* Reads the record at *offset, which starts as PIECE_RECORD_START, and advances *offset. Returns
 * false at the end of the file, and at a record that does not fit the job. */
bool piece_record_next(const struct buf *file, const struct job *job, size_t *offset,
                       struct piece_record *out);

/* Returns the checksum of a piece's position. */
uint32_t piece_record_seed(uint32_t tile, uint32_t first, uint32_t count);

#endif
