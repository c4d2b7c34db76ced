#ifndef COMMON_MODEL_ANALYSIS_DISCRETE_H
#define COMMON_MODEL_ANALYSIS_DISCRETE_H

#include "common/model/model.h"

/* A *discrete* state has the rate 0, so that only events change it. It is *exact*, as flags and
 * counters are, if its initial value and its resets involve no rounding. */

/* Whether a node depends only on parameters and discrete states. */
bool discrete_is_node(const struct model *m, node_id node);

/* Whether it depends only on parameters and exact states. The model must have all its events. */
bool discrete_is_exact(const struct model *m, node_id node);

#endif
