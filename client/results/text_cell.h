#ifndef CLIENT_RESULTS_TEXT_CELL_H
#define CLIENT_RESULTS_TEXT_CELL_H

#include "client/results/rows.h"

/* A user's text as one cell of an exported row. Pure.
 *
 * JSON keeps the text as it is. In the other formats, control characters become spaces, and the
 * text is quoted if it could be taken for several cells. Where a spreadsheet could read a formula,
 * an apostrophe is inserted before its =, +, - or @. */

/* Returns the most bytes that text_cell_put writes. */
size_t text_cell_measure(const char *text);

/* Writes the cell without a NUL, and returns its end. */
char *text_cell_put(enum format format, const char *text, char *to);

#endif
