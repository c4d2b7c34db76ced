#ifndef COMMON_SOLVER_NOISE_SCHEME_MIRROR_H
#define COMMON_SOLVER_NOISE_SCHEME_MIRROR_H

#include "common/model/model.h"

/* Whether the resets of an event reverse the sign of its margin and keep its size, at least just
 * beyond the threshold. It adds nodes to the graph. */
bool mirror_is_event(struct model *m, const struct model_event *event);

#endif
