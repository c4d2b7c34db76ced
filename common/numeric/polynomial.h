#ifndef COMMON_NUMERIC_POLYNOMIAL_H
#define COMMON_NUMERIC_POLYNOMIAL_H

#include <stdbool.h>

/* Real polynomials on [0, 1]: p(s) = c[0] + c[1] s + ... + c[degree] s^degree.
 *
 * Roots are isolated by subdivision in the Bernstein basis, where the coefficients have at least as
 * many sign changes as the polynomial (Descartes' rule), and are refined by Newton's method within
 * a bracket. "Root" means a change between p > 0 and p <= 0; a pair of them is missed only if p
 * stays within its rounding error of zero between the two. */

#define POLYNOMIAL_DEGREE_MAX 31

double polynomial_value(const double *c, int degree, double s);

/* Writes the `degree` coefficients of p'. */
void polynomial_differentiate(const double *c, int degree, double *derivative);

/* Replaces p(s) by p(from + s (to - from)). */
void polynomial_restrict(double *c, int degree, double from, double to);

/* Returns a root in [low, high], at whose ends p should lie on different sides of zero. If it does
 * not, returns the end at which |p| is smaller. */
double polynomial_solve(const double *c, int degree, double low, double high);

/* Writes the roots in [0, 1] in ascending order, and returns their number, at most `degree`. */
int polynomial_roots(const double *c, int degree, double *root);

#endif
