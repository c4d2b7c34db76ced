#ifndef COMMON_SIMD_TRANSPOSE_H
#define COMMON_SIMD_TRANSPOSE_H

#include "common/simd/vector.h"

/* Transposes a square of WIDTH vectors in place. */
static inline __attribute__((always_inline)) void transpose(vector x[WIDTH])
{
#if WIDTH == 2
    const vector first = __builtin_shufflevector(x[0], x[1], 0, 2);
    x[1] = __builtin_shufflevector(x[0], x[1], 1, 3);
    x[0] = first;
#elif WIDTH == 4
    const vector even[] = {__builtin_shufflevector(x[0], x[1], 0, 4, 2, 6),
                           __builtin_shufflevector(x[2], x[3], 0, 4, 2, 6)};
    const vector odd[] = {__builtin_shufflevector(x[0], x[1], 1, 5, 3, 7),
                          __builtin_shufflevector(x[2], x[3], 1, 5, 3, 7)};
    x[0] = __builtin_shufflevector(even[0], even[1], 0, 1, 4, 5);
    x[1] = __builtin_shufflevector(odd[0], odd[1], 0, 1, 4, 5);
    x[2] = __builtin_shufflevector(even[0], even[1], 2, 3, 6, 7);
    x[3] = __builtin_shufflevector(odd[0], odd[1], 2, 3, 6, 7);
#else
    for (int round = 0; round < 3; round++) { /* of a perfect shuffle */
        vector y[WIDTH];
        for (int k = 0; k < 4; k++) {
            y[2 * k] = __builtin_shufflevector(x[k], x[k + 4], 0, 8, 1, 9, 2, 10, 3, 11);
            y[2 * k + 1] = __builtin_shufflevector(x[k], x[k + 4], 4, 12, 5, 13, 6, 14, 7, 15);
        }
        for (int k = 0; k < WIDTH; k++)
            x[k] = y[k];
    }
#endif
}

#endif
