#ifndef COMMON_SOLVER_TAYLOR_IMPLICIT_SPECTRAL_BOUND_H
#define COMMON_SOLVER_TAYLOR_IMPLICIT_SPECTRAL_BOUND_H

#include "common/solver/taylor/implicit/iteration_pattern.h"

/* Bounds on the eigenvalues of a sparse real matrix, without computing them. Gershgorin's discs
 * bound their real parts and moduli, and the skew-symmetric part of the matrix bounds their
 * imaginary parts (Bendixson's theorem). For diffusion, the bounds show that all fast modes decay.
 */

struct spectral_bound {
    double real;      /* at least 0 and every real part */
    double imaginary; /* of the magnitudes of the imaginary parts */
    double modulus;
};

/* a[n][n] is finite, and zero outside the sparsity. `scratch` has
 * room for 4 n numbers. */
struct spectral_bound spectral_bound_find(const struct sparsity *s, const double *a,
                                          double *scratch);

#endif
