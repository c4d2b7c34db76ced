#ifndef COMMON_TABLE_NAMED_HEADER_H
#define COMMON_TABLE_NAMED_HEADER_H

#include "common/table/internal.h"
#include "common/table/named_columns.h"

/* Finds the header and the separator for named_columns.c, and cuts rows accordingly. */

struct named_header {
    const struct named_columns_request *request;
    struct named_columns *out; /* receives the names and positions of the columns */
    enum separator separator;
    size_t line;        /* its number; 0 if the request names the columns */
    size_t last_line;   /* the rows follow this line, which may hold units */
    size_t width;       /* the number of columns */
    struct cells names; /* borrowed from the sample */
    bool is_comment;
    bool has_row_names; /* R's, for which an empty name has been inserted */
};

/* Selects the wanted columns from the names of the request. */
void named_header_take_names(struct named_header *h);

/* Fills the header from the reader's sample. `request` and `out` must be set. */
int named_header_find(struct named_header *h, struct table_reader *file);

/* Whether a line is neither empty nor a comment. Spreadsheets save an empty row as separators. */
bool named_header_has_content(const struct line *line);

/* Copies the name, without its unit, of the column at a position in the file. It may be empty. */
void named_header_copy_name(const struct named_header *h, size_t position,
                            char name[NAMED_COLUMNS_NAME]);

void named_header_cut_row(const struct named_header *h, const struct line *line, struct cells *out);

/* Returns the cell of a wanted column, which is empty if the row is too short. */
const struct cell *named_header_get_cell(const struct named_header *h, const struct cells *row,
                                         size_t column);

/* Returns how many of the wanted columns have a number in this row. */
size_t named_header_count_numbers(const struct named_header *h, const struct cells *row);

#endif
