#ifndef COMMON_SOLVER_FLOQUET_POLYNOMIAL_FIT_H
#define COMMON_SOLVER_FLOQUET_POLYNOMIAL_FIT_H

#include "common/solver/floquet/fit.h"

/* Fits the characteristic polynomial (characteristic.h) of an interpolated matrix. Its coefficients
 * are products of the entries, so they need more terms than these. A bound gives that number
 * (../majorant/README.md), and the further nodes need no integration. */

/* Writes `out`, for which fit_fini must follow. Returns false if CHEBYSHEV_MAX terms were too few;
 * the errors then still hold, but those of a smaller rectangle would be smaller. */
bool polynomial_fit_find(struct fit_work *w, const struct fit *record, struct fit *out);

#endif
