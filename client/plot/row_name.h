#ifndef CLIENT_PLOT_ROW_NAME_H
#define CLIENT_PLOT_ROW_NAME_H

#include "client/results/labels.h"

/* Appends the label of a row of "points" for label_parse, which then typesets nothing in it. The
 * middle of a long label is omitted. Returns false, and appends nothing, if the row has none. */
bool row_name_append(const struct labels *labels, size_t row, struct buf *out);

#endif
