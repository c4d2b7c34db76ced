#ifndef CLIENT_PLOT_TABLE_VIEW_H
#define CLIENT_PLOT_TABLE_VIEW_H

#include "client/plot/axis.h"
#include "common/cli/args.h"
#include "common/job/parameter_table.h"

/* The columns of a table of points that a scatter plot shows. Over two columns, the colour of each
 * dot gives the output. Over one column, its height does. */

struct table_view {
    size_t count; /* 0: the figure is not a scatter plot */
    const char *name[2];
    struct job_values values[2];
};

/* Takes at most `most` columns that arguments without a value name, and removes these arguments.
 * The view borrows the table. */
[[nodiscard]] int table_view_init(struct table_view *view, const struct parameter_table *table,
                                  size_t most, struct args *args, struct err *err);
void table_view_add_column(struct table_view *view, const struct parameter_table *table,
                           size_t column);
void table_view_fini(struct table_view *view);

/* Widens the axis of a column, so that the outermost dots are drawn whole. */
void table_view_add_margin(struct axis *axis);

#endif
