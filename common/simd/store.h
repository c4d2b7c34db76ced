#ifndef COMMON_SIMD_STORE_H
#define COMMON_SIMD_STORE_H

#include "common/simd/isa.h"
#include <stddef.h>

struct store_kernel {
    /* Copies n values, and their errors as floats that are not smaller. Returns whether all of both
     * are finite. */
    bool (*store)(const double *value, const double *error, size_t n, double *field, float *errors);
};

ISA_DECLARE(store_kernel)

#endif
