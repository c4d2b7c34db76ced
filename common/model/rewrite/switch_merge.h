#ifndef COMMON_MODEL_REWRITE_SWITCH_MERGE_H
#define COMMON_MODEL_REWRITE_SWITCH_MERGE_H

#include "common/expr/graph.h"

/* A solution slides correctly along a surface only if all discontinuities there share one switch.
 * This module finds switching functions that differ by a factor that does not vary, even if that
 * factor is spread over a sum, as in w - c, r*w - r*c and 1 - w/c. It also finds those that
 * are such multiples after switch_reduce(), as tanh(w - c) is. */

/* Whether two varying nodes evidently differ by a factor that does not vary. */
bool switch_merge_applies(const struct expr_graph *g, node_id a, node_id b);

/* Where the switching function of a jump has several spellings in the roots, replaces each by a
 * factor times one common node. A root may itself be such a spelling. The sign of a product is
 * split if a factor is such a function. */
void switch_merge_rewrite(struct expr_graph *g, node_id *roots, size_t count);

/* Gives the jumps on one surface equal or opposite arguments, for a method that must see them cross
 * at the same instant. It finds only multiples, and none among very many switches. A quotient
 * such as x/abs(x) becomes a jump too. */
void switch_merge_align(struct expr_graph *g, node_id *roots, size_t count);

/* Returns the root rewritten as by switch_merge_rewrite. Jumps that share a surface also lose their
 * factors, as in sign(p) sign(u) for sign(p u), so that one_sided.h takes their limits together. */
node_id switch_merge_extract_factors(struct expr_graph *g, node_id root);

#endif
