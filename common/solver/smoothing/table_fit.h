#ifndef COMMON_SOLVER_SMOOTHING_TABLE_FIT_H
#define COMMON_SOLVER_SMOOTHING_TABLE_FIT_H

#include "common/model/model.h"

/* Replaces runs of pieces of a table by their least-squares polynomials. The residual of such a fit
 * oscillates about zero, so its integral is far smaller than the residual times the length of the
 * run, and its second integral is smaller again. The new table records bounds of all three, as
 * `error` and `ripple`.
 *
 * A run is accepted if these integrals are small beside the tolerance times those of its largest
 * value. The first and the last piece are kept, and with them the values outside the table. */

/* Returns false, and leaves the table as it is, unless that saves most of the pieces. */
bool table_fit_runs(struct model_table *table, double tolerance);

#endif
