#ifndef COMMON_MODEL_ANALYSIS_ACCUMULATION_H
#define COMMON_MODEL_ANALYSIS_ACCUMULATION_H

#include "common/model/model.h"

/* Whether one of the first `count` states accumulates, as a total dose, a counter or a clock does.
 * Such a state changes, but its value has no effect on its changes, directly or through other
 * states. Adds nodes to the model. */
bool accumulation_occurs(struct model *m, size_t count);

#endif
