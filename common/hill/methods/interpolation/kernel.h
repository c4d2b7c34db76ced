#ifndef COMMON_HILL_METHODS_INTERPOLATION_KERNEL_H
#define COMMON_HILL_METHODS_INTERPOLATION_KERNEL_H

#include "common/simd/isa.h"
#include <stddef.h>

/* The loops over the coefficients and the points of a cell. All instruction sets give the same
 * bits. */

/* A Chebyshev series in x = (a - middle) * inverse_half_width. */
struct row_series {
    const double *coefficient;
    int count;
    double middle, inverse_half_width;
};

struct surface_kernel {
    /* Writes the sum of weight[j] * rows[j] over j < count. Each row has LANES numbers. */
    void (*combine)(const double *rows, const double *weight, int count, double *out);
    /* Evaluates a series by Clenshaw's recurrence. It may round the count up to a multiple of
     * LANES. */
    void (*evaluate)(const struct row_series *series, const double *a, size_t count, double *out);
};

ISA_DECLARE(surface_kernel)

#endif
