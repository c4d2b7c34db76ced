/* See kernel.h. */
#include "common/solver/interpolation/kernel.h"

#include "common/simd/vector.h"

enum { BLOCK = 4 }; /* independent sums, to hide the latency of an addition */

static void sum(const struct run_nodes *n, struct run_values *out)
{
    out->inaccurate = out->small = 0;
    for (size_t first = 0; first < RUN_LENGTH; first += (size_t)BLOCK * WIDTH) {
        vector value[BLOCK] = {0}, error[BLOCK] = {0};
        for (size_t j = 0; j < n->count; j++)
            for (size_t i = 0; i < BLOCK; i++) {
                const vector weight = load(n->weight, j * RUN_LENGTH + first + i * WIDTH);
                value[i] += weight * n->value[j];
                error[i] += absolute(weight) * n->error[j];
            }
        for (size_t i = 0, at = first; i < BLOCK; i++, at += WIDTH) {
            store(out->value, at, value[i]);
            store(out->error, at, error[i]);
            out->inaccurate |= find_lanes(~(error[i] <= load(out->allowed, at))) << at;
            out->small |= find_lanes(error[i] > n->tolerance * absolute(value[i])) << at;
        }
    }
}

ISA_DEFINE(interpolation_kernel) = {sum};
