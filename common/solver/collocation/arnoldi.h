#ifndef COMMON_SOLVER_COLLOCATION_ARNOLDI_H
#define COMMON_SOLVER_COLLOCATION_ARNOLDI_H

#include "common/numeric/schur.h"
#include "common/solver/method/batch.h"
#include <stdbool.h>

/* The spectral radius of a large real matrix U, most of whose eigenvalues are small, by Arnoldi's
 * iteration. The start vector is pseudo-random, and the same in every call. Transparent. */

struct linear_map {
    size_t size;
    double work; /* multiplications in one product */
    void (*apply)(void *context, const double *x, double *y);
    void *context;
};

enum arnoldi_status { ARNOLDI_CONVERGED, ARNOLDI_OVERFLOW, ARNOLDI_TOO_LARGE, ARNOLDI_STOPPED };

/* A struct of zeros is an empty workspace. */
struct arnoldi {
    size_t dimension, capacity;
    double *basis;      /* [capacity + 1][size] */
    double *hessenberg; /* column j has j + 2 entries, and follows column j - 1 */
    double norm;        /* of its largest column */
    struct split_complex ritz;
    double radius; /* the largest modulus of the Ritz values */
};

void arnoldi_fini(struct arnoldi *a);

/* Iterates until no eigenvalue can exceed a->radius by more than the relative `accuracy`. It yields
 * to `progress` without advancing. */
enum arnoldi_status arnoldi_run(struct arnoldi *a, const struct linear_map *u, double accuracy,
                                const struct progress *progress);

/* After a run that converged: returns the relative error of the radius if U has this relative
 * error. It is at least `accuracy`, and may be infinite. */
double arnoldi_bound_error(const struct arnoldi *a, double perturbation, double accuracy);

#endif
