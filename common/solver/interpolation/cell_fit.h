#ifndef COMMON_SOLVER_INTERPOLATION_CELL_FIT_H
#define COMMON_SOLVER_INTERPOLATION_CELL_FIT_H

#include "common/solver/interpolation/cell_tree.h"
#include "common/solver/interpolation/kernel.h"
#include "common/solver/interpolation/node_solver.h"

/* Lagrange's interpolant of the fields of a cell, in Chebyshev points of the second kind. The error
 * of a value sums those of the nodes and the cell's truncation, with the moduli of its weights. */

enum { CELL_NODES_MAX = 128 };

struct cell_fit;

/* Borrows the tree and the cell. A direction with as many nodes as values has those as its nodes.
 * truncation[field] is the sum of the bounds for both directions. Returns owned. */
struct cell_fit *cell_fit_create(struct cell_tree *tree, const struct cell *cell,
                                 const size_t nodes[2], const double *truncation);
void cell_fit_destroy(void *fit);

/* Prepares a run that meets the cell, for which cell_fit_evaluate then gives each field. The first
 * call solves the nodes. Returns -1 if the progress callback stopped it. */
int cell_fit_select(struct cell_fit *f, const struct run *run, struct node_solver *solver,
                    const struct progress *progress);

/* Only the positions within the cell have a meaning. Each allows the lesser error of those that the
 * adjacent nodes allow. */
void cell_fit_evaluate(const struct cell_fit *f, size_t field, enum isa isa,
                       struct run_values *restrict out);

#endif
