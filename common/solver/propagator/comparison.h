#ifndef COMMON_SOLVER_PROPAGATOR_COMPARISON_H
#define COMMON_SOLVER_PROPAGATOR_COMPARISON_H

#include "common/solver/propagator/linear_system.h"

/* Bounds from the comparison system y' = B y, where each entry of B is at least the modulus of that
 * of A. Every entry of a transition map of x' = A x is then at most that of exp(B t). These bounds
 * do not depend on the units of the states, and are 0 where no coupling leads. In each function,
 * size[coefficient] gives the entries of B. */

struct square {
    double entry[LINEAR_COLUMNS_MAX][LINEAR_COLUMNS_MAX];
};

/* Returns a number above the spectral radius of B, but at most 10 % above the greater of that
 * radius and `least`, which must be positive. It is infinite if an entry is. */
double comparison_find_rate(const struct linear_system *s, const double *size, double least);

/* Writes V, with exp(B t) <= exp(rate t) V for all t >= 0. The rate must be at least a result of
 * comparison_find_rate. */
void comparison_bound_growth(const struct linear_system *s, const double *size, double rate,
                             struct square *v);

/* Writes exp(B) and its derivative in the direction change[coefficient], to about three digits. The
 * spectral radius of B must be at most about 4. */
void comparison_exponentiate(const struct linear_system *s, const double *size,
                             const double *change, struct square *value, struct square *slope);

/* Writes out[feature], which bounds the factors of the features in a signal. The entries of the map
 * in the rows and in the columns of its form are at most `left` and `right`. */
void comparison_bound_signal(const struct linear_system *s, const struct linear_signal *signal,
                             const double *size, const struct square *left,
                             const struct square *right, double *out);

#endif
