#ifndef COMMON_MODEL_ANALYSIS_HOMOGENEOUS_H
#define COMMON_MODEL_ANALYSIS_HOMOGENEOUS_H

#include "common/model/model.h"

/* Finds states that can be multiplied by a common factor without changing the equations: their own
 * equations are linear and homogeneous in them, and no other state depends on them. The others,
 * such as a background, may be nonlinear.
 *
 * Returns owned flags for the states of such a block that contains all the given nodes, or NULL. */
bool *homogeneous_find_block(struct model *m, const node_id *node, size_t count);

#endif
