#ifndef COMMON_MODEL_TABLE_VALUE_H
#define COMMON_MODEL_TABLE_VALUE_H

#include "common/model/model.h"

/* Values of a model's tabulated functions. */

/* Returns derivative `order` at x. Outside a table with TABLE_ERROR it is NaN, unless x misses the
 * table only by rounding. */
double table_value(const struct model_table *t, unsigned order, double x);

/* Returns a bound on the distance of `value`, the result of table_value, from the function at any
 * argument within x_error of x. The table's own error is included for order 0. */
double table_value_error(const struct model_table *t, unsigned order, double x, double x_error,
                         double value);

/* The polynomial in x - origin that a table equals for `from` <= x < `to`. */
struct table_piece {
    double from, to, origin, error;
    double coefficient[MODEL_TABLE_TERMS];
};

/* Returns the piece that contains x. Outside a table with TABLE_ERROR, it is the constant NaN. */
struct table_piece table_value_piece(const struct model_table *t, double x);

#endif
