#ifndef COMMON_HILL_DRIVE_TABLE_CURVE_H
#define COMMON_HILL_DRIVE_TABLE_CURVE_H

#include "common/model/model.h"
#include "common/hill/drive/curve.h"

/* Appends the pieces of a table to an empty curve, raised by an offset that has an error of its
 * own. Returns -1 if a piece is not finite. */
[[nodiscard]] int table_curve_build(struct curve *c, const struct model_table *table, double offset,
                                    double offset_error, struct err *err);

#endif
