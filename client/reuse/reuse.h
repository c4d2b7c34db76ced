#ifndef CLIENT_REUSE_REUSE_H
#define CLIENT_REUSE_REUSE_H

#include "common/job/job.h"

/* Collects the results that a new job can take from an earlier one, its source. The client reads
 * them like any results, and uploads them with the job (client/connection/submission.h). So a user
 * reuses only what that user may read, and the new job never depends on its source. */

struct reuse_source {
    const char *label; /* for messages */
    /* Appends `length` bytes of a result file, or fewer at its end. A missing file gives
     * ERR_STORAGE or ERR_USAGE. */
    int (*read)(void *arg, const char *file, uint64_t offset, size_t length, struct buf *out,
                struct err *err);
    void *arg;
    const char *folder; /* of those files, or NULL on a broker */
};

/* Adjusts the job's ranges (matching_adopt_values), and writes the file of common/results/reused.h
 * for its tiles into the empty buffer `out`. That stays empty if no point can be reused. Failed and
 * damaged points are left out. A source that computes something else gives ERR_JOB_REFUSED. */
[[nodiscard]] int reuse_collect(struct job *job, const struct reuse_source *source, struct buf *out,
                                struct err *err);

/* The same for a local call. The reused points are copied into the arrays of the whole grid, and
 * the other points are left as they are. */
struct arrays;
[[nodiscard]] int reuse_fill(struct job *job, const struct reuse_source *source,
                             const struct arrays *grid, struct err *err);

#endif
