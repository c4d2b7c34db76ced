#ifndef COMMON_MODEL_ANALYSIS_PERTURBATION_H
#define COMMON_MODEL_ANALYSIS_PERTURBATION_H

#include "common/model/analysis/fingerprint.h"

/* Returns a pseudo-random number between -1 and 1, so that a perturbation has no symmetry. */
static inline double perturbation_weigh(size_t state)
{
    enum { SEED = 6 }; /* its first numbers lie well apart */
    return 0x1p-52 * (double)(fingerprint_mix(SEED, state) >> 11) - 1;
}

#endif
