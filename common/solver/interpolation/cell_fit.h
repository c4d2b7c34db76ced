#ifndef COMMON_SOLVER_INTERPOLATION_CELL_FIT_H
#define COMMON_SOLVER_INTERPOLATION_CELL_FIT_H

#include "common/solver/interpolation/cell_tree.h"

/* Lagrange's interpolant of the fields of a cell, in Chebyshev points of the second kind. The error
 * of a value sums those of the nodes and the cell's truncation, with the moduli of its weights. */

enum { CELL_RUN_MAX = 128 };

/* Consecutive points of a row. They must not cross a multiple of CELL_RUN_MAX within their cell. */
struct cell_run {
    size_t index[2]; /* of the first one, in the cell */
    size_t count;
};

struct cell_values {
    double value[CELL_RUN_MAX], error[CELL_RUN_MAX];
    double allowed[CELL_RUN_MAX]; /* the least error that an adjacent node allows */
};

struct cell_fit;

/* Solves the nodes. Borrows the cell and the solver's plane. Returns owned, or NULL if the progress
 * callback stopped it. */
struct cell_fit *cell_fit_create(const struct plane_cell *cell, struct node_solver *solver,
                                 const struct progress *progress);
void cell_fit_destroy(struct cell_fit *f);

size_t cell_fit_count_bytes(const struct cell_fit *f);

/* Prepares a run, for which cell_fit_evaluate then gives each field. */
void cell_fit_select(struct cell_fit *f, struct cell_run run);
void cell_fit_evaluate(const struct cell_fit *f, size_t field, struct cell_values *restrict out);

#endif
