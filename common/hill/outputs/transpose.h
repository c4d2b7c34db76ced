#ifndef COMMON_HILL_OUTPUTS_TRANSPOSE_H
#define COMMON_HILL_OUTPUTS_TRANSPOSE_H

#include <stddef.h>

/* Copies a matrix of points into one plane of the results, where it may have another layout. */

/* All numbers count points. The points of a row of the source are adjacent. */
struct transposition {
    size_t from, to; /* the places of the first point */
    size_t rows, width;
    size_t from_down, to_down, to_right; /* distances to the next row and column */
};

/* `bytes` are those of a point. */
void transpose_plane(struct transposition m, void *results, const void *source, size_t bytes);

#endif
