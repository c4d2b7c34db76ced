/* See kernel.h. This file is compiled once per instruction set. */
#include "common/hill/methods/interpolation/kernel.h"

#include "common/simd/lanes.h"
#include "common/simd/vector.h"

constexpr size_t VECTORS = LANES / WIDTH;

/* So many recurrences overlap, and fit into the registers. */
constexpr size_t CHAINS = 4;

static void combine(const double *rows, const double *weight, int count, double *out)
{
    vector sum[VECTORS] = {};
    for (int j = 0; j < count; j++, rows += LANES)
        for (size_t k = 0; k < VECTORS; k++)
            sum[k] += ((const loose *)(const void *)rows)[k] * weight[j];
    for (size_t k = 0; k < VECTORS; k++)
        ((loose *)(void *)out)[k] = sum[k];
}

static void evaluate(const struct row_series *series, const double *a, size_t count, double *out)
{
    const double *c = series->coefficient;
    for (size_t i = 0; i < count; i += CHAINS * WIDTH) {
        vector two_x[CHAINS], b1[CHAINS] = {}, b2[CHAINS] = {};
        for (size_t k = 0; k < CHAINS; k++)
            two_x[k] = (((const loose *)(const void *)(a + i))[k] - series->middle) *
                       (2 * series->inverse_half_width);
        for (int n = series->count - 1; n > 0; n--)
            for (size_t k = 0; k < CHAINS; k++) {
                const vector b0 = two_x[k] * b1[k] + (c[n] - b2[k]);
                b2[k] = b1[k];
                b1[k] = b0;
            }
        for (size_t k = 0; k < CHAINS; k++)
            ((loose *)(void *)(out + i))[k] = 0.5 * two_x[k] * b1[k] + (c[0] - b2[k]);
    }
}

ISA_DEFINE(surface_kernel) = {combine, evaluate};
