#ifndef COMMON_EXECUTOR_SEARCH_QUERY_H
#define COMMON_EXECUTOR_SEARCH_QUERY_H

#include "common/executor/executor.h"

/* Questions about one point of a job with "steady" or "find". Each repeats the search there. */

/* Appends why the point has no solution, with its coordinates, or nothing if it has one. The job
 * must have no table of points. With "carry", the reason is that of the job's own guess. */
void search_query_explain(const struct job *job, const double *coordinates, struct buf *out);

/* The next two run under executor_run. */

/* Replaces the span by the first and the last time of the solution, if there is one. */
void search_query_span(struct executor *e, const double *coordinates, double span[2]);

/* As executor_variables, for valid times from `start` on. A point without a solution fails. */
[[nodiscard]] int search_query_curve(struct executor *e, const struct trajectory_request *r,
                                     double start, uint8_t *status, struct err *err);

#endif
