#ifndef COMMON_HILL_METHODS_PROPAGATOR_SERIES_H
#define COMMON_HILL_METHODS_PROPAGATOR_SERIES_H

#include "common/simd/isa.h"
#include "common/numeric/gauss.h"

/* The propagator of a stretch of time as a truncated power series in the two parameters of the
 * grid,
 *
 *   P(x, y) = sum over i + j <= n of P_ij x^i y^j,   a = a0 + x a_scale,  q = q0 + y q_scale.
 *
 * The equation is affine in (a, q), so the P_ij solve the same equation as z at (a0, q0), driven by
 * P_{i-1,j} and P_{i,j-1} (perturbation series; the entries are entire functions of x and y). P
 * acts on (z, p) with p = z' / omega.
 *
 * Kept is P - 1: over a short time P is 1 and little else, of which adding 1 would round most away,
 * in the same way in each of many steps. */

#define SERIES_DEGREE_MAX 40
#define SERIES_SIDE       (SERIES_DEGREE_MAX + 1)

struct series {
    int n, q; /* total degree, and that in y: there is nothing beyond */
    double c[SERIES_SIDE][SERIES_SIDE][4]; /* [j][i][2 row + column] */
};

/* Workspace of a step. */
struct series_work {
    struct step step;
    double z[SERIES_SIDE][SERIES_SIDE][2][GAUSS_MAX]; /* [j][i][solution][point] */
};

/* One collocation step: k0 = u + a0 v + q0 w, ka = a_scale v, kq = q_scale w and the damping d
 * (NULL: 0) at the points of the rule. */
struct series_step {
    const struct gauss *rule;
    double h, omega;
    const double *k0, *ka, *kq, *d;
};

struct series_kernel {
    /* Fills *out to total degree n. Returns -1 if the step is singular. */
    int (*step)(struct series *out, struct series_work *work, const struct series_step *s, int n);
    /* out := late * early + early + late, truncated at total degree n (at least that of both). That
     * is the propagator of two stretches of time, less 1. out is neither of them. */
    void (*carry)(struct series *out, int n, const struct series *late, const struct series *early);
};

ISA_DECLARE(series_kernel)

#endif
