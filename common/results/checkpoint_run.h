#ifndef COMMON_RESULTS_CHECKPOINT_RUN_H
#define COMMON_RESULTS_CHECKPOINT_RUN_H

#include "common/base/buf.h"
#include "common/results/arrays.h"

/* A checkpoint consists of the finished points of unfinished tiles. It travels between workers and
 * the broker as a sequence of runs (PROTOCOL.md, section 7). A run has consecutive points of one
 * tile. With "carry", it lies within one line, and has the state from which that line continues. */

struct checkpoint_run {
    uint64_t uid;
    uint32_t job, tile, first, count;
    uint32_t line_length; /* the finished points of its line, which end with this run; or 0 */
    uint32_t state_bytes; /* 0 without "carry", and for a complete line */
    const void *state;    /* borrowed */
    uint32_t result_bytes;
    const unsigned char *results; /* borrowed; both are set by checkpoint_run_next */
};

/* Returns the size of the encoded run. */
size_t checkpoint_run_measure(const struct checkpoint_run *run, const struct job *job);

/* Writes that many bytes. The run's results are the first points of `from`. */
void checkpoint_run_encode(const struct checkpoint_run *run, const struct job *job,
                           const struct arrays *from, unsigned char *out);

/* Decodes the run at *offset, and advances *offset. Returns false at the end or at damaged data. */
bool checkpoint_run_next(const unsigned char *data, size_t bytes, size_t *offset,
                         struct checkpoint_run *out);

/* Whether a decoded run has the position and the size of a run of this job. */
bool checkpoint_run_fits(const struct checkpoint_run *run, const struct job *job);

/* Copies the points [first, first + count) of the tile, which must lie in a run that fits, to the
 * start of `to`. */
void checkpoint_run_copy(const struct checkpoint_run *run, const struct job *job, size_t first,
                         size_t count, const struct arrays *to);

#endif
