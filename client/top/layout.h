#ifndef CLIENT_TOP_LAYOUT_H
#define CLIENT_TOP_LAYOUT_H

#include "client/top/overview.h"
#include <stdio.h>

/* Prints an overview in at most `height` lines (SIZE_MAX: any number): two lines of totals, the
 * jobs, the workers. When the lines do not suffice, workers that have the same state, job and
 * reason share a row, and the last line of a table counts what is left out. Columns are dropped to
 * approach `width`; the caller clips longer lines. */
void layout_print(const struct overview *overview, size_t width, size_t height, FILE *out);

#endif
