#ifndef COMMON_RESULTS_PIECE_RECTANGLE_H
#define COMMON_RESULTS_PIECE_RECTANGLE_H

#include "common/job/job.h"

/* Finds the largest rectangle of the grid with which the points [first, first + count) of a tile
 * begin, in the tile's C order. Returns its number of points. */
static inline size_t piece_rectangle(const struct job *job, uint32_t tile, size_t first,
                                     size_t count, struct job_tile *out)
{
    const struct job_tile t = job_tile(job, tile);
    const size_t width = t.column1 - t.column0;
    const size_t row = t.row0 + first / width, column = t.column0 + first % width;
    const size_t columns = t.column1 - column < count ? t.column1 - column : count;
    const size_t rows = columns == width ? count / width : 1;
    *out = (struct job_tile){row, row + rows, column, column + columns};
    return rows * columns;
}

#endif
