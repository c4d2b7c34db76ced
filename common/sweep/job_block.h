#ifndef COMMON_SWEEP_JOB_BLOCK_H
#define COMMON_SWEEP_JOB_BLOCK_H

#include "common/executor/executor.h"
#include "common/job/parameter_table.h"

/* Solves blocks of results whose points do not form a grid of parameters: those of a job with
 * "points", and those with gaps. The executor's plan must be that of parameter_table_base(job).
 * Errors, progress and e->reason are as in executor_block. */

struct job_block {
    const struct job *job;
    struct job_tile rectangle;
    size_t first, count;     /* the points to solve, in the rectangle's C order */
    const double *rows;      /* a part of the job's table that covers the rectangle */
    uint64_t rows_offset;    /* of that part in the table, in bytes */
    const uint8_t *is_known; /* [count]: points that are not 0 here are left out; may be NULL */
    const uint64_t *index;   /* if not NULL, these grid indices replace the rectangle */
    bool has_row_per_point;  /* `rows` has one row for each of those, instead of a range */
};

/* Solves the block as scattered points. Point `first` goes to the start of `out`. */
[[nodiscard]] int job_block_solve_scattered(struct executor *e, const struct job_block *block,
                                            const struct arrays *out, struct progress *progress,
                                            struct err *err);

/* As sweep_tile, for a job with "points". */
[[nodiscard]] int job_block_solve_table(struct executor *e, const struct job *job,
                                        const struct job_tile *rectangle, const struct arrays *out,
                                        struct progress *progress, struct err *err);

#endif
