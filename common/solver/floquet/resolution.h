#ifndef COMMON_SOLVER_FLOQUET_RESOLUTION_H
#define COMMON_SOLVER_FLOQUET_RESOLUTION_H

#include "common/solver/floquet/fit.h"
#include "common/solver/majorant/majorant.h"

/* The number of terms that provably resolves the monodromy matrix in a cell
 * (../majorant/README.md). The bound is that of the columns, with the period as the unit of time.
 * One thread's workspace. */

struct resolution {
    const struct chart_plan *plan;
    struct fundamental_work *fundamental;
    struct model *model;
    struct majorant *majorant; /* NULL if the equations are not analytic in the axes */
    struct evaluator *period;  /* up to a factor that does not depend on them */
};

/* Borrows both. */
void resolution_init(struct resolution *r, const struct chart_plan *plan,
                     struct fundamental_work *fundamental);
void resolution_fini(struct resolution *r);

/* Sets the terms and the truncation errors of a fit of the record, whose range is set. Terms above
 * CHEBYSHEV_MAX mean that the range is too large. point[parameter_count] gives the other
 * parameters. Also writes the direction in which the matrix changes most. Returns -1 if the
 * progress callback stopped it. */
int resolution_find(struct resolution *r, const double *point, struct fit *f, int *direction,
                    const struct progress *progress);

#endif
