#ifndef COMMON_SOLVER_RADAU_INVERSE_ITERATION_H
#define COMMON_SOLVER_RADAU_INVERSE_ITERATION_H

#include "common/numeric/eigen.h"
#include "common/solver/radau/winding.h"

/* Finds the few oscillating modes that the argument principle has counted, by inverse iteration
 * with sparse factors (G. H. Golub, C. F. Van Loan, Matrix Computations, section 7.6.1). If it
 * finds as many as were counted, all other modes are harmless, and need not be computed. */

/* One eigenvalue of each complex pair, that with the positive imaginary part. */
struct mode_pairs {
    struct disc z[SHIFTS];
    size_t count;
};

/* Replaces the guesses in `pairs`, of which there may be none, by the counted eigenvalues of
 * jacobian[entry] at a node. Returns false, and keeps the guesses, unless it has found them all.
 * Overwrites the factors, and keeps their pattern. `scratch` has room for two entries per state. */
[[nodiscard]] bool inverse_iteration_find_modes(struct iteration_matrix *m,
                                                const struct stage_values *jacobian, size_t node,
                                                struct mode_count counted, struct mode_pairs *pairs,
                                                struct stage_values *scratch);

#endif
