#ifndef COMMON_NUMERIC_LU_H
#define COMMON_NUMERIC_LU_H

#include <stdbool.h>
#include <stddef.h>

/* LU factorisation with partial pivoting of small dense matrices, stored by rows. A complex matrix
 * or vector is two arrays, of its real and its imaginary parts. */

/* Replaces a[n][n] by its factors and writes pivot[n]. Returns false if a pivot is zero or not
 * finite; the factors are then unusable. */
bool lu_factor(size_t n, double *a, size_t *pivot);
bool lu_factor_complex(size_t n, double *re, double *im, size_t *pivot);

/* Replaces b[n] by the solution of A x = b. */
void lu_solve(size_t n, const double *factors, const size_t *pivot, double *b);
void lu_solve_complex(size_t n, const double *re, const double *im, const size_t *pivot,
                      double *b_re, double *b_im);

/* Writes inverse[n][n]. Sparse factors take less time. */
void lu_invert(size_t n, const double *factors, const size_t *pivot, double *inverse);

#endif
