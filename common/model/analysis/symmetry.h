#ifndef COMMON_MODEL_ANALYSIS_SYMMETRY_H
#define COMMON_MODEL_ANALYSIS_SYMMETRY_H

#include "common/expr/graph.h"

/* Symmetries of the Floquet multipliers of x' = A x that follow from the form of A, for all values
 * of the parameters. They are found by exact identity testing (fingerprint.h), so that no damping
 * is too small to count. */

enum symmetry {
    SYMMETRY_NONE,
    /* With each multiplier m, 1 / conj(m) is one. That holds if the system is Hamiltonian or
     * conserves another nondegenerate bilinear form with constant coefficients, and if it is
     * reversible about t = 0. A simple multiplier then cannot leave the unit circle. */
    SYMMETRY_RECIPROCAL,
    /* A is skew-symmetric, or skew-Hermitian, so all solutions keep their length. */
    SYMMETRY_UNITARY,
};

/* matrix[n][n] is real. If is_complex is set, it consists of blocks (re, -im; im, re), and the
 * answer refers to the multipliers of the complex matrix. Bit j of `zeros` sets parameter j to 0.
 *
 * *degree bounds the degree of the minimal polynomial of the monodromy matrix. It is less than the
 * number of multipliers if a reciprocal system has a symmetry that makes some of them multiple. If
 * that many multipliers are distinct, there are no others, and no Jordan blocks. */
enum symmetry symmetry_classify(const struct expr_graph *g, const node_id *matrix, size_t n,
                                bool is_complex, uint64_t zeros, size_t *degree);

#endif
