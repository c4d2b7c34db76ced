#ifndef COMMON_MODEL_REWRITE_STATIC_FRICTION_H
#define COMMON_MODEL_REWRITE_STATIC_FRICTION_H

#include "common/model/model.h"

/* Finds the branches for v == 0 that can hold a solution on that surface. Filippov's convention
 * reads only the limits of the rates from both sides, so it would ignore them. The analysis follows
 * the rate of v on each side and on the surface, whatever comparisons select it. It is symbolic:
 * only an evident identity counts. */

enum { STATIC_FRICTION_MAX = 16 }; /* contacts that a method can hold */

/* How a sliding motion obeys such a branch. Its nodes belong to the model's graph. */
struct static_friction {
    node_id margin; /* v */
    /* A truth value, for the limit from either side: whether the branch replaces that limit. */
    node_id applies;
    enum static_friction_kind {
        STATIC_FRICTION_BALANCE,     /* the branch makes v' zero, as F - clip(F, -Fs, Fs) does */
        STATIC_FRICTION_COEFFICIENT, /* it raises the jump, as where(v == 0, Fs, Fk)*sign(v) does */
        STATIC_FRICTION_OPPOSITION,  /* it pushes v back, as F - Fs*sign(F) does */
    } kind;
    node_id *equality; /* the nodes that differ only on the surface, up to NODE_NONE */
};

/* Returns the number of surfaces with static friction. Adds nodes to the model. */
size_t static_friction_count(struct model *m);

/* Returns an owned list of them, for a model whose switches have been merged (switch_merge.h). The
 * places are those of all functions, including the rates. They get plain signs for quotients such
 * as v/abs(v), and plain equalities for comparisons such as abs(v) > 0. */
struct static_friction *static_friction_rewrite(struct model *m, node_id *const *place,
                                                size_t place_count, size_t *count);
void static_friction_destroy(struct static_friction *list, size_t count);

#endif
