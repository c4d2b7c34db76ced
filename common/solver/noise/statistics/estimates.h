#ifndef COMMON_SOLVER_NOISE_STATISTICS_ESTIMATES_H
#define COMMON_SOLVER_NOISE_STATISTICS_ESTIMATES_H

#include "common/solver/noise/statistics/quantities.h"

/* The statistics of one point, with their errors (tally.h). One thread's workspace.
 *
 * A quantity whose bias cannot be removed at a reasonable cost is *abandoned*: it no longer asks
 * for smaller steps. Its error is infinite, unless its bias was seen to fall fast enough. */

struct estimates;

/* Borrows both; returns owned. */
struct estimates *estimates_create(const struct quantities *all, const struct path_group *group);
void estimates_destroy(struct estimates *e);

void estimates_begin_point(struct estimates *e);

/* Adds the paths that the group holds now. Path 0 starts new sums. */
void estimates_add(struct estimates *e, size_t first_path, size_t paths);

/* For paths with steps. Returns the factor by which the steps should be multiplied. It is 1 unless
 * a bias is significant, and exceeds the sampling error that all the job's paths will have. */
double estimates_judge(struct estimates *e);

void estimates_store(struct estimates *e, struct point_table *points, size_t point);

#endif
