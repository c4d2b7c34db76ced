#ifndef COMMON_SOLVER_INTERPOLATION_NODE_STORE_H
#define COMMON_SOLVER_INTERPOLATION_NODE_STORE_H

#include "common/solver/interpolation/cell_tree.h"

/* Lets the threads of one plan share the nodes of its cells. Those that need a cell at the same
 * time each solve a part of its nodes, and none waits for another. A node's numbers do not depend
 * on who solves it. Once the store is full, each thread solves the further cells by itself. */

struct node_store;

struct node_task {
    const struct cell *cell;
    size_t count, length; /* of the nodes, and of the numbers of each */
    /* Writes out[count][length]. Returns -1 if the progress callback stopped it. */
    int (*solve)(void *arg, size_t first, size_t count, double *out,
                 const struct progress *progress);
    void *arg;
};

struct node_store *node_store_create(void); /* returns owned */
void node_store_destroy(struct node_store *s);

/* Writes out[count][length]. Returns -1 if the progress callback stopped it. */
int node_store_solve(struct node_store *s, const struct node_task *task, double *out,
                     const struct progress *progress);

/* The same for results of any size, which are not copied for each thread. */

struct node_block {
    size_t bytes;
    bool is_shared; /* it belongs to the store */
    alignas(64) unsigned char data[];
};

struct block_task {
    const struct cell *cell;
    size_t count;     /* of its blocks */
    size_t bytes_max; /* of the whole store */
    /* Replaces `out` by block number k. Returns -1 if the progress callback stopped it. */
    int (*build)(void *arg, size_t k, struct buf *out, const struct progress *progress);
    void *arg;
};

/* Fills out[count], which must be NULL. Each block must be released, even if the progress callback
 * has stopped the call; it then returns -1. */
[[nodiscard]] int node_store_share(struct node_store *s, const struct block_task *task,
                                   struct node_block **out, const struct progress *progress);
void node_block_release(struct node_block *b);

#endif
