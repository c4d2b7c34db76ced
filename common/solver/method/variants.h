#ifndef COMMON_SOLVER_METHOD_VARIANTS_H
#define COMMON_SOLVER_METHOD_VARIANTS_H

#include "common/solver/method/method.h"

/* The shared data and the workspaces of a method that integrates a smoothed model, and falls back
 * on the original one. */

enum variant { VARIANT_SMOOTHED, VARIANT_ORIGINAL, VARIANTS };

/* Like the `setup` of a method. Takes the smoothed model. */
[[nodiscard]] int variants_set_up(const struct model_problem *problem,
                                  const struct method *integrator, struct model *smoothed,
                                  void **shared, struct err *err);

/* Returns the integrator's shared data for one variant, borrowed. */
void *variants_find_shared(const void *shared, enum variant variant);

/* These are members of such a method. */
void variants_destroy(void *shared);
double variants_predict_cost_ns(const void *shared);
void *variants_create_workspace(const void *shared, enum isa isa);
void variants_destroy_workspace(void *workspace);

/* Solves the selected points, and discards their earlier results.
 * It yields to `progress` without advancing it. */
int variants_solve(void *workspace, enum variant variant, struct point_table *points,
                   const bool *is_selected, const struct progress *progress);

/* Solves all points with the smoothed model. Returns the owned flags of those that failed or missed
 * the tolerance, or NULL if `progress` stopped it. */
bool *variants_try_smoothed(void *workspace, struct point_table *points,
                            const struct progress *progress);

#endif
