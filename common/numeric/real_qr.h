#ifndef COMMON_NUMERIC_REAL_QR_H
#define COMMON_NUMERIC_REAL_QR_H

#include "common/numeric/schur.h"
#include <stdbool.h>

/* The eigenvalues of a real matrix, without its Schur form or vectors. That takes about a tenth of
 * the operations of schur.h. Overwrites a[n][n], whose largest entry must be of the order of 1, and
 * writes value[n]. Returns false if the iteration does not converge. */
bool real_qr_find_eigenvalues(size_t n, double *a, struct split_complex value);

#endif
