#ifndef COMMON_HILL_METHODS_TILE_PRODUCTS_H
#define COMMON_HILL_METHODS_TILE_PRODUCTS_H

#include "common/hill/methods/tile/node_values.h"

/* A leaf solved as stretches of time: the propagator of each is fitted to the nodes of the leaf,
 * and what comes out are parts (propagator/propagator.h) that hold on this leaf alone and are
 * longer than those that hold on the whole grid. Points are then solved as ever
 * (propagator/lanes.h). One thread's workspace. */

struct products;

/* Borrows node_values, which it fills. */
struct products *products_create(const struct ivp *ivp, const struct kernel *kernel,
                                 struct node_values *node_values);
void products_destroy(struct products *p);

/* Solves the nodes and fits; `work` has TILE_NODES_WORK doubles. -1: the check failed. */
int products_fit(struct products *p, struct tile_nodes *nodes, double *work);

/* Turns the margin of the node values to a row. */
void products_row(struct products *p, double q);

/* What the last fit gave; borrowed until the next. */
const struct parts *products_parts(const struct products *p);

#endif
