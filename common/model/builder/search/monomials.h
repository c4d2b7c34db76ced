#ifndef COMMON_MODEL_BUILDER_SEARCH_MONOMIALS_H
#define COMMON_MODEL_BUILDER_SEARCH_MONOMIALS_H

#include "common/base/buf.h"
#include "common/expr/graph.h"

/* Expands expressions into sums of monomials with constant coefficients. The factors of a monomial
 * are the states, the time, and whatever cannot be expanded, such as sin(x) and 1/(K + x).
 *
 * The coefficients are rational functions in a graph of their own. Its parameters, the *symbols*,
 * stand for the job's parameters and for all other functions of them, such as exp(p) and p > 5. An
 * identity that holds for random symbols thus holds for all parameters. Transparent. */

struct monomial {
    uint64_t key;        /* the sum of the hashes of its factors; 0 for the constant term */
    node_id coefficient; /* in the graph of the coefficients */
};

struct monomial_sum {
    struct monomial *term;
    size_t count;
};

struct monomials {
    struct expr_graph graph;  /* of the coefficients */
    node_id *symbol;          /* the original node of each symbol */
    struct monomial_sum *sum; /* for each original node that the roots use */
    size_t symbol_count, node_count;
};

/* Roots may be NODE_NONE. */
void monomials_init(struct monomials *m, const struct expr_graph *g, const node_id *roots,
                    size_t count);
void monomials_fini(struct monomials *m);

/* Returns a product or quotient without the factors that cancel, and with its sign in front. */
node_id monomials_cancel_factors(struct monomials *m, node_id coefficient);

/* Returns a copy of a coefficient in the original graph. */
node_id monomials_export(const struct monomials *m, node_id coefficient, struct expr_graph *g);

#endif
