#ifndef COMMON_SOLVER_FLOQUET_CELLS_H
#define COMMON_SOLVER_FLOQUET_CELLS_H

#include "common/solver/floquet/fit.h"

/* The partition of a grid into cells, each of which is fitted or left to direct solution. It
 * depends on the problem alone. Cells are built on demand and cached. One thread's workspace. */

/* A rectangle of the two interpolated axes, by index. Its inner range starts at a multiple of
 * RUN_LENGTH (kernel.h). */
struct cell {
    enum { CELL_UNKNOWN, CELL_DIRECT, CELL_FITTED, CELL_SPLIT } state;
    size_t first[2], count[2];

    /* CELL_FITTED */
    struct fit_range range[2];
    size_t terms[2];            /* no field has more */
    struct fitted_field *field; /* [field_count] */
    double *storage;            /* the errors of the record, then all coefficients */

    /* CELL_SPLIT, into parts of equal size except the last */
    int direction;
    size_t part_size;
    struct cell *part;
};

struct cells;

/* Borrows both; returns owned. */
struct cells *cells_create(const struct chart_plan *plan, struct fundamental_work *fundamental);
void cells_destroy(struct cells *c);

/* Returns the fitted or direct cell of a point of the grid, borrowed until cells_clear. Returns
 * NULL if the progress callback stopped it. */
const struct cell *cells_find(struct cells *c, uint64_t grid_index,
                              const struct progress *progress);

/* Whether the cache is full, so that it must be cleared before the next cells_find. */
bool cells_are_crowded(const struct cells *c);
void cells_clear(struct cells *c);

#endif
