#ifndef COMMON_NUMERIC_EIGEN_H
#define COMMON_NUMERIC_EIGEN_H

#include <stdbool.h>
#include <stddef.h>

/* Eigenvalues of a small dense matrix whose entries are uncertain, with error bounds. One thread's
 * workspace. */

struct disc {
    double re, im, radius;
};

/* A matrix by rows. `error` bounds the modulus of each entry's error. */
struct uncertain_matrix {
    size_t n;
    const double *re, *im; /* im is NULL for a real matrix */
    const double *error;
};

struct eigen;

/* For matrices of up to `capacity` rows; returns owned. */
struct eigen *eigen_create(size_t capacity);
void eigen_destroy(struct eigen *e);

/* Writes disc[n]. The eigenvalues of any matrix within the errors can be numbered so that disc i
 * contains eigenvalue i. Radii are infinite if an entry or an error is not finite. Eigenvalues that
 * nearly form a Jordan block of size k have radii of about the k-th root of the errors. */
void eigen_enclose(struct eigen *e, const struct uncertain_matrix *a, struct disc *disc);

/* Only the centres, for a real matrix, which takes far less time. Sets the radii to 0. Returns
 * false if an entry is not finite, or if the iteration does not converge. */
bool eigen_estimate(struct eigen *e, const struct uncertain_matrix *a, struct disc *disc);

#endif
