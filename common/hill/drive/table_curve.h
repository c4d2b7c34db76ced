#ifndef COMMON_HILL_DRIVE_TABLE_CURVE_H
#define COMMON_HILL_DRIVE_TABLE_CURVE_H

#include "common/model/model.h"
#include "common/hill/drive/curve.h"

/* Appends the pieces of a table to an empty curve, raised by an offset that has an error of its
 * own. Returns -1 if a piece is not finite. */
[[nodiscard]] int table_curve_build(struct curve *c, const struct model_table *table, double offset,
                                    double offset_error, struct err *err);

/* The repetitions of the period of a table that begins at `from`. */
struct table_repetition {
    double from, to;
    double period, period_error;
    size_t segments_max; /* the curve may have CURVE_SEGMENTS_MAX in any case */
};

/* The same for a table that covers that period. Also returns -1 if the curve would be too long. */
[[nodiscard]] int table_curve_repeat(struct curve *c, const struct model_table *table,
                                     double offset, double offset_error,
                                     const struct table_repetition *r, struct err *err);

#endif
