#ifndef COMMON_MODEL_BUILDER_ARRAYS_MEMO_H
#define COMMON_MODEL_BUILDER_ARRAYS_MEMO_H

#include "common/base/buf.h"
#include "common/model/builder/sliding_terms.h"

/* What the builder needs to know about the nodes of a growing model. Each node is examined once, so
 * the elements of an array cost no more than their graph, even if they share most of it. A memo of
 * zeros is empty. */

struct memo {
    struct buf facts;           /* of the first nodes */
    struct memo_sample *sample; /* a hash table */
    size_t sample_count, capacity;
    struct sliding_terms sliding; /* set by the builder, once the equations are known */
};

struct node_facts {
    unsigned char terms;       /* of a sum that depend on the states, up to SAMPLE_LONG_SUM */
    bool may_be_rough;         /* an operation is not sample_is_smooth */
    node_id dimension;         /* an observable with several values that it uses, or NODE_NONE */
    bool has_mixed_dimensions; /* it uses such observables that do not match */
    unsigned char time_degree; /* as a polynomial in t; 2 stands for anything but 0 and 1 */
};

void memo_fini(struct memo *memo);

/* Returns the facts of two nodes taken together. Each may be NODE_NONE. */
struct node_facts memo_examine(struct memo *memo, const struct model *m, node_id x, node_id y);

/* As sample_at, or as sample_series if `time` is the variable t. The node may be NODE_NONE. */
node_id memo_sample(struct memo *memo, struct model *m, node_id node, node_id time);

#endif
