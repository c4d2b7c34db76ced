#ifndef COMMON_SOLVER_FLOQUET_INTERPOLATOR_H
#define COMMON_SOLVER_FLOQUET_INTERPOLATOR_H

#include "common/solver/floquet/chart_plan.h"
#include "common/solver/floquet/findings.h"

/* Solves points of the grid from the fits of their cells: from the characteristic polynomial where
 * that is accurate enough, and otherwise from the eigenvalues of the interpolated matrix. Functions
 * of the multipliers, such as mu, have kinks and are never interpolated. One thread's workspace. */

struct interpolator;

/* Borrows all; returns owned. */
struct interpolator *interpolator_create(const struct chart_plan *plan,
                                         struct fundamental_work *fundamental,
                                         struct findings *findings, enum isa isa);
void interpolator_destroy(struct interpolator *w);

/* Sets is_solved[i] for the points that it has solved, and adds their number to progress->done.
 * Appends those whose fits have missed the tolerance to `missed`, as uint32_t. Returns -1 if the
 * progress callback stopped it. */
int interpolator_solve(struct interpolator *w, struct point_table *t, bool *is_solved,
                       struct buf *missed, struct progress *progress);

#endif
