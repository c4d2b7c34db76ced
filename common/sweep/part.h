#ifndef COMMON_SWEEP_PART_H
#define COMMON_SWEEP_PART_H

#include "common/sweep/job_block.h"

/* Interleaved parts of a rectangle of the grid. The cost of a point is unknown until it is solved,
 * but neighbours cost about the same. So the points are cut into short runs, in C order, and these
 * are dealt to the parts back and forth: 0, 1, 2, 2, 1, 0, 0, 1, ... Each part then has its share
 * of any slow region, and a linear trend in the cost cancels. */

struct part {
    struct job_tile rectangle;
    size_t number, count; /* which of how many parts; the only part is the whole rectangle */
    size_t run;           /* points; at least 1 */
};

/* Whether points cost the same however they are grouped, apart from idle lanes and "carry". The
 * plan is that of parameter_table_base(job). */
bool part_is_pointwise(const struct job *job, const struct plan *plan);

/* Whether a rectangle of that job may have more than one part. */
bool part_may_interleave(const struct job *job, const struct plan *plan);

/* Whether points finish one by one, so that the executor can give early results (early_results.h),
 * and part_solve_listed can solve the others. */
bool part_has_early_results(const struct job *job, const struct plan *plan);

size_t part_count_points(const struct part *part);

/* Returns the index of the part's point i in the C order of a grid with so many columns. */
uint64_t part_find_point(const struct part *part, size_t columns, size_t i);
/* Writes those indices for all its points. They increase. */
void part_list_points(const struct part *part, size_t columns, uint64_t *index);

/* As sweep_tile, and with the same results. It must run under an arena. `rows` may be NULL;
 * otherwise it replaces the job's table, and has a row for each point of the part. */
[[nodiscard]] int part_solve(struct executor *e, const struct job *job, const struct part *part,
                             const double *rows, const struct arrays *out,
                             struct progress *progress, struct err *err);

/* The same for any points of a job that may be interleaved. Of the block, only job, count, index
 * and rows are set. */
[[nodiscard]] int part_solve_listed(struct executor *e, struct job_block block,
                                    const struct arrays *out, struct progress *progress,
                                    struct err *err);

/* Copies the results of the part to their places in the arrays of the whole grid. */
void part_scatter(const struct part *part, const struct job *job, const struct arrays *from,
                  const struct arrays *grid);

#endif
