#ifndef COMMON_MODEL_REWRITE_LUMPING_H
#define COMMON_MODEL_REWRITE_LUMPING_H

#include "common/model/model.h"

/* Exact lumping of species that start from zero and stay equal, as two subunits do that are made
 * and consumed together. Their difference is conserved, so independent errors of the two would
 * accumulate in it, although their true errors are equal. */

/* Replaces each such state by the first of its class, in the rates, the observables and the further
 * roots. Its own rate becomes zero. A model with events stays as it is. The result lacks the
 * perturbations that break the symmetry, so it must not be used to judge stability. */
void lumping_rewrite(struct model *m, node_id *roots, size_t count);

#endif
