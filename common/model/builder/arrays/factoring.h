#ifndef COMMON_MODEL_BUILDER_ARRAYS_FACTORING_H
#define COMMON_MODEL_BUILDER_ARRAYS_FACTORING_H

#include "common/expr/graph.h"

/* Separation of variables for an expression f(j, k) of a row j and a column k. It is written as a
 * short sum of products r(j) M(j, k) c(k), in which each M consists of numbers. Products are
 * multiplied out, and sines and cosines are expanded by their addition theorems. */

/* The *role* of a node: the sum of what applies to any of its leaves. */
enum { ROLE_ROW = 1, ROLE_COLUMN = 2, ROLE_SYMBOLIC = 4 /* it is not always a number */ };

enum { FACTORING_PRODUCTS_MAX = 16 };

struct factoring {
    struct factored_product {
        node_id row, matrix, column;
    } product[FACTORING_PRODUCTS_MAX];
    size_t count;
};

/* The leaves of the root are constants and parameters, and role[i] is that of parameter i. It adds
 * nodes to the graph. Returns false if the root has no such form. A product of two differences,
 * such as (x[k] - x[j])^2, loses digits where they are small, and is separated only if
 * `may_cancel`. */
bool factoring_find(struct expr_graph *g, node_id root, const unsigned char *role, bool may_cancel,
                    struct factoring *out);

#endif
