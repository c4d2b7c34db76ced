#ifndef COMMON_SOLVER_TAYLOR_SWITCHES_NORMALS_H
#define COMMON_SOLVER_TAYLOR_SWITCHES_NORMALS_H

#include "common/solver/taylor/program/program.h"

/* Linearly independent gradients of the surfaces that hold one lane, with the Cholesky factor of
 * their Gram matrix. */
struct normals {
    size_t lane, count;
    const struct monitor *surface[SURFACES_MAX];
    double factor[SURFACES_MAX][SURFACES_MAX];
};

void normals_find(struct normals *n, const struct program *p, size_t lane, bool planes_only);

/* Replaces the inner products of a vector with the gradients by the coefficients of its orthogonal
 * projection onto their span. */
void normals_solve(const struct normals *n, double x[SURFACES_MAX]);

/* Returns whether the gradient of a function is a linear combination of them, and if so fills in
 * the coefficients. */
bool normals_express(const struct normals *n, const struct function *g, double x[SURFACES_MAX]);

#endif
