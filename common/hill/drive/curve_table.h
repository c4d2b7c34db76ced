#ifndef COMMON_HILL_DRIVE_CURVE_TABLE_H
#define COMMON_HILL_DRIVE_CURVE_TABLE_H

#include "common/model/model.h"
#include "common/hill/drive/curve.h"

/* Converts the Legendre series of a curve to power series. */

/* Writes a segment in powers of (t - origin) / unit. `power` receives as many terms as it has. */
void curve_table_expand(const struct curve *c, size_t segment, double origin, double unit,
                        double *power);

struct table_span {
    double from, to;
    bool is_exact; /* the table omits the errors of the curve */
};

/* Adds that span of the curve to a model as a tabulated function. Returns its node at the time t.
 */
node_id curve_table_add(struct model *m, const struct curve *c, struct table_span span);

#endif
