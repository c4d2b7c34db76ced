#ifndef COMMON_HILL_DRIVE_POWERS_H
#define COMMON_HILL_DRIVE_POWERS_H

#include "common/numeric/chebyshev.h"
#include "common/hill/drive/curve.h"

/* Stretches of a curve as power series, for solutions that are power series themselves. */

#define POWERS_TERMS 16

/* The Chebyshev series of a curve between two times, which may be beyond joints where it is smooth;
 * at: the zeros of T_16. Returns how many terms there are until the rest is at most `lack`. */
int powers_fit(const struct curve *c, const struct chebyshev *at, double from, double to,
               double lack, double *series);

/* The same as powers of the time since `from` over `unit`. */
int powers_make(const struct curve *c, const struct chebyshev *at, double from, double to,
                double unit, double lack, double *power);

#endif
