#ifndef COMMON_TABLE_ARRAY_FILE_H
#define COMMON_TABLE_ARRAY_FILE_H

#include "common/table/table.h"

/* Reads a vector or a matrix of finite numbers from a file: rows of text, a .npy file, one column
 * of a table, a list of edges, or the Matrix Market format. */

/* What an edge means that is listed more than once. */
enum repeated_edges { REPEATED_UNSTATED, REPEATED_ADD, REPEATED_ONCE };

struct array_request {
    const char *name;    /* of the file, for messages */
    unsigned subscripts; /* how many the job gives the array; 0: not known */
    bool is_edge_list;
    /* Of the sources, targets and weights, or else of the only column to read. May be absent. */
    struct table_selector columns[3];
    bool has_symmetry; /* the job states whether the edges are symmetric */
    bool is_symmetric; /* it states that they are */
    enum repeated_edges repeated;
    struct table_options options;
    bool has_first; /* the job states the number of the first node, ... */
    size_t first;   /* ... which is otherwise 0 */
    /* Whether an index of the job may have this size. NULL if the job has no indices. */
    bool (*has_index)(const void *context, size_t size);
    const void *context;
    size_t numbers_max;
    size_t size_max; /* of each dimension of a sparse matrix */
};

struct array_file {
    size_t row_count, column_count;
    bool is_vector;          /* a text with one row or one column, or an array of one dimension */
    bool is_sparse;          /* repeated entries add */
    bool is_unbounded;       /* the file does not tell how many rows and columns of zeros follow */
    int mirror_sign;         /* 1 or -1: each entry also stands for its mirror image, times this */
    struct buf values;       /* doubles: [row][column], or one for each entry of a sparse matrix */
    struct buf subscript[2]; /* doubles: the rows and the columns of those entries */
    struct buf labels[2];    /* of the rows and of the columns, each followed by NUL; or empty */
    char title[TABLE_NAME];  /* of the column that holds a vector, or "" */
};

/* `out` must be zeroed; its buffers are returned owned, also after a failure. Errors are those of
 * table_read. A matrix whose request has one subscript is refused, unless it has only one row or
 * one column. */
[[nodiscard]] int array_file_read(const struct table_source *source,
                                  const struct array_request *request, struct array_file *out,
                                  struct err *err);

static inline void array_file_fini(struct array_file *file)
{
    buf_fini(&file->values);
    for (size_t d = 0; d < 2; d++) {
        buf_fini(&file->subscript[d]);
        buf_fini(&file->labels[d]);
    }
}

#endif
