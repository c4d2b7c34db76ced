#ifndef COMMON_SOLVER_COLLOCATION_METHOD_H
#define COMMON_SOLVER_COLLOCATION_METHOD_H

#include "common/solver/method/method.h"

/* Computes `mu` and `stable` of a linear delay equation with constant or periodic coefficients,
 * from the spectral radius of its monodromy operator. Each point passes through these files:
 *
 *   profile.h     the jumps, pulses and sizes of the coefficients within one period
 *   partition.h       pieces that resolve every mode that could be the dominant one
 *   monodromy.h  the operator, by collocation with the polynomials of element.h
 *   arnoldi.h    its spectral radius, and the conditioning of that
 *   exponent.h   repeats the last three until the error meets the tolerance */

extern const struct method collocation_method;

#endif
