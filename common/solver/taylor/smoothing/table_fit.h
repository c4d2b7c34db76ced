#ifndef COMMON_SOLVER_TAYLOR_SMOOTHING_TABLE_FIT_H
#define COMMON_SOLVER_TAYLOR_SMOOTHING_TABLE_FIT_H

#include "common/model/model.h"

/* Replaces runs of pieces of a table by their least-squares polynomials. The residual of such a fit
 * oscillates about zero, so its integral is far smaller than the residual times the length of the
 * run, and its second integral is smaller again. The new table's `error` bounds the residual.
 *
 * A run is accepted if these integrals are small beside the tolerance times those of its largest
 * value. The first and the last piece are kept, and with them the values outside the table. */

/* Bounds on the first two integrals of the residual, from the start of a piece to any place in it.
 * They are infinite for a piece that has been kept. */
struct ripple {
    double once, twice;
};

/* Returns the owned ripples of the new pieces. Returns NULL, and leaves the table as it is, unless
 * the fit saves most of the pieces. */
[[nodiscard]] struct ripple *table_fit_runs(struct model_table *table, double tolerance);

#endif
