#ifndef COMMON_SOLVER_METHOD_POINT_SUBSET_H
#define COMMON_SOLVER_METHOD_POINT_SUBSET_H

#include "common/solver/method/method.h"

/* Some points of a batch or of the grid, as a table of their own. */

/* Copies the parameters and the results of point i to point k of a table of the same model. */
void point_subset_copy(const struct point_table *from, size_t i, struct point_table *to, size_t k);

/* Solves the selected points with the solver, and returns as it does. They keep the observables and
 * the flags that earlier methods have set. */
int point_subset_solve(struct point_solver solver, struct point_table *points,
                       const bool *is_selected, const struct progress *progress);

/* Initialises a table with `count` points that are spread over the grid, or with one point if its
 * observables are long. Returns their number of values per point. */
size_t point_subset_init_trial(struct point_table *t, const struct model *m,
                               const struct model_axis *axis, size_t count);

#endif
