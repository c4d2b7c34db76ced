#ifndef COMMON_HILL_METHODS_TILE_SURFACE_FIT_H
#define COMMON_HILL_METHODS_TILE_SURFACE_FIT_H

#include "common/hill/methods/tile/node_values.h"
#include "common/hill/leaf/surface.h"

/* Solves the nodes of a leaf and fits a surface to them. -1: the check failed, and the leaf has to
 * be solved in another way. nodes are laid over the leaf; the start is the same for all points.
 * work has TILE_NODES_WORK doubles. */
int surface_fit(struct surface *f, struct node_values *s, struct tile_nodes *nodes, double *work);

#endif
