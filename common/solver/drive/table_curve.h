#ifndef COMMON_SOLVER_DRIVE_TABLE_CURVE_H
#define COMMON_SOLVER_DRIVE_TABLE_CURVE_H

#include "common/solver/drive/curve.h"
#include "common/solver/drive/spec.h"

/* The curve of a tabulated drive: the interpolant of its rows, with the error that the table
 * states added to the error of each segment. */

/* Appends the segments to an empty curve. Returns -1 if the interpolant is not finite. */
int table_curve_build(struct curve *c, const struct sweep_spec *spec, struct err *err);

#endif
