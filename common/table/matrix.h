#ifndef COMMON_TABLE_MATRIX_H
#define COMMON_TABLE_MATRIX_H

#include "common/table/table.h"

/* Reads a vector or a matrix of finite numbers from a text file or a .npy file. Encodings, cells
 * and numbers are understood as in table.h. Titles, labels of rows and columns, and columns of text
 * are skipped. A text file with one row or one column is a vector. */

struct matrix_file {
    size_t row_count, column_count;
    bool is_vector;
    struct buf values;  /* doubles, [row][column] */
    struct buf warning; /* as that of struct table */
};

/* `out` must be zeroed; its buffers are returned owned, also after a failure. `name` is for
 * messages. Errors are those of table_read. */
int matrix_read(const struct table_source *source, const char *name, size_t numbers_max,
                struct matrix_file *out, struct err *err);

#endif
