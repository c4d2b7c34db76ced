#ifndef CLIENT_RESULTS_SUBGRID_H
#define CLIENT_RESULTS_SUBGRID_H

#include "client/connection/session.h"

/* The points of a grid at which some axes have fixed values, as the arguments "q=1 a=2" select
 * them. The points keep the numbers that they have in the whole grid (job.h). */

struct subgrid {
    unsigned rank;                      /* number of free axes */
    uint64_t shape[JOB_PLAN_AXES_MAX];  /* their lengths */
    uint64_t stride[JOB_PLAN_AXES_MAX]; /* their strides in the whole grid */
    uint64_t first, points;             /* the number of the first point, and the count of points */
};

/* Whether an argument has the form NAME=NUMBER. */
bool subgrid_is_argument(const char *word);

/* Fixes each axis i at the grid value nearest to at[i], unless `at` is NULL or at[i] is NaN. */
void subgrid_init(struct subgrid *g, const struct job *job, const double *at);

/* The same for the session's arguments after the first. Reports values that are not on the grid. */
[[nodiscard]] int subgrid_parse(struct subgrid *g, const struct session *s, const struct job *job,
                                struct err *err);

/* Returns the number in the whole grid of the subgrid's point `index`. */
uint64_t subgrid_point(const struct subgrid *g, uint64_t index);

/* Returns how many points from `index` on are consecutive in the whole grid. */
uint64_t subgrid_run_length(const struct subgrid *g, uint64_t index);

#endif
