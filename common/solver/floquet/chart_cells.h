#ifndef COMMON_SOLVER_FLOQUET_CHART_CELLS_H
#define COMMON_SOLVER_FLOQUET_CHART_CELLS_H

#include "common/solver/floquet/resolution.h"
#include "common/solver/floquet/winding.h"
#include "common/solver/interpolation/cell_tree.h"

/* Decides and fits the cells of a Floquet chart. The inner range of each starts at a multiple of
 * RUN_LENGTH (interpolation/runs.h). One thread's workspace; the tree is public. */

/* The fit of a cell, as one block. */
struct cell_series {
    struct fit_range range[2];
    size_t terms[2]; /* no field has more */
    double *storage; /* the errors of the record, then all coefficients */
    /* For nu: the counted solution along the outer axis, at this x of the inner one. */
    struct winding *winding;
    double winding_x;
    struct fitted_field field[]; /* [plane.fields] */
};

struct chart_cells {
    struct cell_tree tree;
    const struct chart_plan *plan;
    struct fit_work fit;
    struct resolution resolution;
};

/* Borrows both. The cells must be zeros, and must not move until chart_cells_fini. */
void chart_cells_init(struct chart_cells *c, const struct chart_plan *plan,
                      struct fundamental_work *fundamental);
void chart_cells_fini(struct chart_cells *c);

#endif
