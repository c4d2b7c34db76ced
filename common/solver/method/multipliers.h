#ifndef COMMON_SOLVER_METHOD_MULTIPLIERS_H
#define COMMON_SOLVER_METHOD_MULTIPLIERS_H

#include "common/model/analysis/symmetry.h"
#include "common/numeric/eigen.h"

/* What follows from discs that contain the Floquet multipliers, one each. */

/* A disc is isolated if its distance from every other one exceeds this many times the sum of their
 * radii. Its mirror image in the real axis or the unit circle then meets no other disc, provided
 * that it touches that mirror and its radius is below the limit. */
#define ISOLATION_FACTOR    6
#define ISOLATED_RADIUS_MAX 0.05

struct multiplier {
    struct disc disc;
    double modulus;
    bool is_real; /* proven, like the next */
    bool is_on_circle;
    bool is_paired;                  /* with its complex conjugate, which is another multiplier */
    double argument, argument_error; /* the error is infinite if the argument may wrap around */
};

/* The spectral radius, and the verdict on stability: 1, -1 or 0. */
struct growth {
    double radius, relative_error, verdict;
};

/* Describes one multiplier of a real or complex matrix, except for its argument. A multiplier that
 * is proven to be real, or to lie on the unit circle, is moved there. */
struct multiplier multiplier_classify(struct disc disc, bool is_isolated, bool is_matrix_real,
                                      enum symmetry symmetry);

/* The same for all multipliers of a subsystem. If they form as many isolated clusters as the degree
 * of its minimal polynomial, each cluster is a single multiplier and counts as isolated. */
void multipliers_classify(const struct disc *disc, size_t n, size_t degree, bool is_matrix_real,
                          enum symmetry symmetry, struct multiplier *out);

/* is_reciprocal: the spectral radius is known to be at least 1. */
struct growth multipliers_find_growth(const struct multiplier *m, size_t n, bool is_reciprocal);

/* Sorting and phases need the arguments. */
void multipliers_find_arguments(struct multiplier *m, size_t n);

/* Replaces each modulus and argument by the real and the imaginary part, so that multipliers_sort
 * orders the eigenvalues of a Jacobian. */
void multipliers_treat_as_exponents(struct multiplier *m, size_t n);

/* Sorts by decreasing modulus and then, where moduli are equal within small errors, by decreasing
 * argument. Writes the errors of the real and imaginary parts, which cover any uncertain order. */
void multipliers_sort(struct multiplier *m, size_t n, double *re_error, double *im_error);

/* Writes the negated arguments in ascending order. `scratch` has room for n numbers. */
void multipliers_find_phases(const struct multiplier *m, size_t n, double *phase, double *error,
                             double *scratch);

#endif
