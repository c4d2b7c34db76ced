#ifndef COMMON_MODEL_HILL_FORM_SEPARATION_H
#define COMMON_MODEL_HILL_FORM_SEPARATION_H

#include "common/expr/graph.h"

/* Separates a node that is linear in z and z' into a sum of products
 *
 *     parameter * time * z        or with z', or with neither,
 *
 * whose first factor depends only on two chosen parameters, and whose second factor on all other
 * variables. Terms in different parameters stay apart. Nothing is expanded without need, so no
 * digits cancel that did not cancel before. */

enum { SEPARATION_TERMS_MAX = 16 };

enum product_kind { PRODUCT_FREE, PRODUCT_Z, PRODUCT_DZ };

struct product {
    enum product_kind kind;
    node_id parameter, time; /* 1 where there is none; numbers and signs belong to `time` */
    unsigned uses;           /* bit i: `parameter` depends on parameter i */
};

struct separation {
    struct product term[SEPARATION_TERMS_MAX];
    size_t count;
};

/* Variable nodes; a parameter may be NODE_NONE. */
struct separated_variables {
    node_id z, dz, parameter[2];
};

/* Returns whether the root is such a sum. Adds nodes to the graph, which must be literal. The time
 * grows with the size of the root as a tree. */
bool separation_find(struct expr_graph *g, node_id root,
                     const struct separated_variables *variables, struct separation *out);

#endif
