#ifndef COMMON_MODEL_BUILDER_SEARCH_LINEAR_LAWS_H
#define COMMON_MODEL_BUILDER_SEARCH_LINEAR_LAWS_H

#include "common/model/search.h"

/* The linear combinations of the states that neither the equations nor the resets change, up to the
 * rounding errors of the constants. Their coefficients may depend on the parameters. A law that
 * holds only for special parameters, or by an identity between functions, is not found. */

/* Writes a basis of the laws, and returns its size. It is in reduced row echelon form, with the
 * `leading` states as the first columns. The model has at most STEADY_STATES_MAX states. */
size_t linear_laws_find(struct model *m, const bool *leading, node_id *law);

#endif
