#ifndef COMMON_EXPR_COMPLEX_H
#define COMMON_EXPR_COMPLEX_H

#include "common/expr/graph.h"

/* Complex expressions as pairs of real nodes. Functions take their principal values. A function of
 * real operands stays real, so sqrt(-1) is NaN. The type follows from how a value is written, so
 * sqrt(-1 + 0j) is i. On a branch cut along the real axis, a function has its limit from above. */

enum pair_type {
    PAIR_REAL,
    PAIR_SELF_CONJUGATE, /* complex, but real for every z: z + conj(z), z conj(z) */
    PAIR_COMPLEX,
};

struct node_pair {
    node_id re, im;      /* im is NODE_NONE if it is evidently 0, never the constant 0 */
    enum pair_type type; /* counts only if im is NODE_NONE; see pair_find_type */
};

static inline enum pair_type pair_find_type(struct node_pair z)
{
    return z.im != NODE_NONE ? PAIR_COMPLEX : z.type;
}

static inline enum pair_type pair_common_type(struct node_pair x, struct node_pair y)
{
    return pair_find_type(pair_find_type(x) > pair_find_type(y) ? x : y);
}

struct node_pair pair_real(node_id re);
/* A pair of the type of `from`, with other parts. */
struct node_pair pair_with(const struct expr_graph *g, struct node_pair from, node_id re,
                           node_id im);

/* The imaginary part, which is the constant 0 for a real value. */
node_id pair_imaginary(struct expr_graph *g, struct node_pair z);
node_id pair_argument(struct expr_graph *g, struct node_pair z);
struct node_pair pair_conjugate(struct expr_graph *g, struct node_pair z);

/* The USES_ flags of both parts. */
unsigned pair_uses(const struct expr_graph *g, struct node_pair z);

/* As node_apply; y.re is NODE_NONE if the operation has one operand. The result's re is NODE_NONE
 * if an operand has an imaginary part and the operation is defined for real numbers only. With
 * `keeps_real_domain`, operands without an imaginary part count as real ones. */
struct node_pair pair_apply(struct expr_graph *g, enum node_op op, struct node_pair x,
                            struct node_pair y, bool keeps_real_domain);

#endif
