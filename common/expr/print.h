#ifndef COMMON_EXPR_PRINT_H
#define COMMON_EXPR_PRINT_H

#include "common/base/buf.h"
#include "common/expr/graph.h"

/* Writes a node as text that the parser reads back as the same operations in the same order. */

struct node_printer {
    const struct expr_graph *graph;
    /* Appends a variable or a table as an operand that needs no parentheses; false: it cannot. */
    bool (*print_leaf)(void *arg, node_id n, struct buf *out);
    void *arg;
    size_t length_max; /* of out: shared nodes are repeated, so a text may grow exponentially */
};

/* Appends the node. Returns false if the text is too long, has a leaf that was declined, or has a
 * constant that its digits do not represent: one that is not finite, or has lost many bits. */
bool node_print(const struct node_printer *p, node_id n, struct buf *out);

#endif
