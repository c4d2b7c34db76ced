#ifndef COMMON_SOLVER_INTERPOLATION_CELL_TREE_H
#define COMMON_SOLVER_INTERPOLATION_CELL_TREE_H

#include "common/solver/interpolation/node_solver.h"
#include "common/solver/majorant/majorant.h"

/* Divides a plane into *cells*, which depend on the problem alone. A bound (majorant/majorant.h)
 * gives the nodes that a cell needs, before any is solved. A cell is interpolated only if that
 * saves time, and is halved if that saves more. Costs are in integrated points. */

enum { CELL_NODES_MAX = 128 };

/* Transparent. */
struct plane_cell {
    enum { PLANE_CELL_DIRECT, PLANE_CELL_INTERPOLATED, PLANE_CELL_SPLIT } kind;
    uint64_t origin; /* of its plane */
    size_t first[2], count[2];
    double low[2], high[2], cost;

    size_t nodes[2];      /* along each axis; if that is `count`, they are the axis's own values */
    double *truncation;   /* [field] the sum of the bounds for both directions */
    struct cell_fit *fit; /* see cell_fit.h; NULL until the cell is used */

    size_t direction;        /* in which it changes most */
    struct plane_cell *part; /* [2], or NULL */
};

/* Returns the owned root of the plane with that origin, or NULL if the progress callback stopped
 * it. The majorant is that of the solver's plane. */
struct plane_cell *cell_tree_create(struct node_solver *solver, struct majorant *majorant,
                                    uint64_t origin, const struct progress *progress);
void cell_tree_destroy(struct plane_cell *root);

/* Returns the undivided cell of a point, borrowed. */
struct plane_cell *cell_tree_find(struct plane_cell *root, const size_t index[2]);

#endif
