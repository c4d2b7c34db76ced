#ifndef COMMON_MODEL_BUILDER_ARRAYS_SUMMAND_H
#define COMMON_MODEL_BUILDER_ARRAYS_SUMMAND_H

#include "common/model/builder/arrays/arrays.h"
#include "common/model/builder/arrays/factoring.h"

/* The term of a sum, parsed once for all values of two indices: the *column*, over which the sum
 * runs, and the *row*. The result is a small graph of its own, whose leaves stand for *pieces* of
 * the text, such as x[k], A[j,k] or tanh(g*x[j]). A piece with at most one of the two indices is
 * parsed for each of its values. A piece with both must always be a real number.
 *
 * The functions that return a bool leave the builder in the middle of a text if they fail. */

enum { SUMMAND_PIECES_MAX = 32 };

struct summand_piece {
    struct expr_word text;
    struct node_pair *value; /* in the model's graph; NULL if the piece has both indices */
};

struct summand {
    struct builder *builder;
    int row_index, column_index;
    size_t rows, columns;
    /* The term is 0 where the piece at this place is, whatever its other factors are. */
    const char *coefficient;

    /* Parameters 2 i and 2 i + 1 are the real and the imaginary part of piece i. */
    struct expr_graph graph;
    struct node_pair root;
    struct summand_piece piece[SUMMAND_PIECES_MAX];
    unsigned char role[2 * SUMMAND_PIECES_MAX];
    size_t piece_count;
};

/* The caller fills in the first group of members, and zeroes the others. */
bool summand_parse(struct summand *s, struct expr_word term);
void summand_fini(struct summand *s);

/* Returns the node of the model that a node with at most one index is for this value of it. */
node_id summand_find_node(const struct summand *s, node_id node, size_t value);

/* Writes the numbers that a node without ROLE_SYMBOLIC is in one row. They must be finite. */
bool summand_evaluate_row(struct summand *s, node_id node, size_t row, double *entry);

#endif
