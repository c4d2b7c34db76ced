#ifndef COMMON_TABLE_NAMES_H
#define COMMON_TABLE_NAMES_H

#include "common/table/internal.h"

/* Reads the names and units in a header line, for data files and for tables of points. Which line
 * is the header is decided by head.c and named_header.c. */

/* What is known of the rows below the header. */
struct names_rows {
    enum separator separator;
    size_t width; /* without empty columns at the end */
    bool is_single_column;
    bool may_have_index; /* the first column may lack a header cell, as R's row names do */
};

/* Cuts a line into one cell for each column. Returns false if the line does not fit the rows. */
bool names_cut(const struct line *line, const struct names_rows *rows, struct cells *out);

/* Returns the length of a column's number in front of its name ("2:", "[2]=", "(2) "), or 0. */
size_t names_number_length(const struct cell *text, size_t number);

/* Returns the bracket that opens the unit in "c [W/(m K)]", or else the end of the cell. */
const char *names_find_bracket(const struct cell *c);

bool names_is_bracketed(const struct cell *c);
/* Whether the cell is in brackets, or is a unit that instruments commonly write. */
bool names_is_unit(const struct cell *c);
/* Also accepts other units and compound ones, such as "1/day". Some of these could be names. */
bool names_may_be_unit(const struct cell *c);

#endif
