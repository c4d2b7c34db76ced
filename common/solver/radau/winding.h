#ifndef COMMON_SOLVER_RADAU_WINDING_H
#define COMMON_SOLVER_RADAU_WINDING_H

#include "common/solver/radau/iteration_matrix.h"

/* Tests the eigenvalues of a sparse matrix by the argument principle, as Nyquist's criterion does.
 * That takes a few sparse factorisations instead of the dense QR algorithm. */

/* Returns true if every eigenvalue z of jacobian[entry] at a node has |z| < radius or
 * Re z < -|z| / 2. It may return false although that holds. Overwrites the factors, and keeps their
 * pattern. `scratch` has room for two numbers per state. */
bool winding_excludes_modes(struct iteration_matrix *m, const struct stage_values *jacobian,
                            size_t node, double radius, double *scratch);

/* The eigenvalues with |z| > radius and Re z > -|z| / 2. A real one counts as half a pair. */
struct mode_count {
    double pairs; /* NaN if they could not be counted */
    double radius;
};

/* The same test, but it returns how many modes fail it. The radius may have become smaller. */
struct mode_count winding_count_modes(struct iteration_matrix *m,
                                      const struct stage_values *jacobian, size_t node,
                                      double radius, double *scratch);
/* The same with far more samples and only the given radius, for modes that lie near the contour. */
struct mode_count winding_count_modes_densely(struct iteration_matrix *m,
                                              const struct stage_values *jacobian, size_t node,
                                              double radius, double *scratch);

#endif
