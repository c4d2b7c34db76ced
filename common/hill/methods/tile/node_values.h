#ifndef COMMON_HILL_METHODS_TILE_NODE_VALUES_H
#define COMMON_HILL_METHODS_TILE_NODE_VALUES_H

#include "common/hill/methods/tile/nodes.h"
#include "common/hill/leaf/margin.h"

/* What is found at the nodes of a leaf: at each node the solutions are carried along and back as
 * for any point (propagator/kernel.h), which gives each number that outputs ask for, its error
 * there and its conditioning kappa. Errors go to a margin (leaf/margin.h), with a factor to spare
 * for what is between the nodes. One thread's workspace. */

struct probe_values {
    double *value; /* the number itself, [row][NODE_STRIDE], rows of spots too */
    double *size;  /* S of the error contract, times omega for a z' */
};

struct node_values {
    const struct ivp *ivp;
    const struct parts *fine;
    const struct kernel *kernel;
    struct margin margin;
    struct probe_values *probe;
    double *state, *scale, *sum;
    double *one; /* of a force */
};

void node_values_init(struct node_values *s, const struct ivp *ivp, const struct parts *fine,
                      const struct kernel *kernel);
void node_values_fini(struct node_values *s);

/* Before and after the blocks of a leaf. */
void node_values_begin(struct node_values *s);
void node_values_end(struct node_values *s, const struct tile_nodes *nodes);

/* Reads the block at hand. -1: the solution leaves a double's reach. */
int node_values_read(struct node_values *s, const struct tile_nodes *nodes, size_t block);

#endif
