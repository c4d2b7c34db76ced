#ifndef COMMON_SOLVER_TAYLOR_SYSTEM_COLLOCATION_H
#define COMMON_SOLVER_TAYLOR_SYSTEM_COLLOCATION_H

#include "common/simd/isa.h"
#include <stdbool.h>
#include <stddef.h>

/* The linear algebra of one Radau IIA step of n states (E. Hairer, G. Wanner, Solving Ordinary
 * Differential Equations II, 1996, sections IV.5 and IV.8). The unknowns are the increments Z of
 * the states from the start of the step to its nodes. They satisfy D Z = h f(x + Z), where D
 * differentiates the interpolating polynomial. Vectors over the nodes are [stage][state]. */

#define STAGES              9
#define COLLOCATION_PADDING 8 /* the numbers in the widest vector */

/* The nodes in (0, 1]; the last one is 1. */
extern const double collocation_node[STAGES];

struct collocation {
    size_t n;
    double derivative[STAGES][STAGES]; /* D, by columns */
    double barycentric[STAGES];        /* weights of the nodes, with 0 as a further one */
    double defect[STAGES]; /* the error of D for the Chebyshev polynomial of degree STAGES + 1 */
    double *jacobian;      /* [stage][n][n]: h times the Jacobian, set by the caller */

    const struct collocation_kernel *kernel;
    size_t height;         /* of a column over the nodes, which is padded to whole vectors */
    double *factors;       /* [STAGES n][height] L and U, by columns */
    double *inverse_pivot; /* [height] */
    double *scratch;       /* [COLLOCATION_PADDING][height] */
    size_t *order;         /* [STAGES n] the rows after their exchanges */
};

struct collocation_kernel {
    bool (*factor)(struct collocation *c);
    void (*solve)(const struct collocation *c, double *vector);
    void (*solve_several)(const struct collocation *c, double *x, size_t stride, size_t count);
};

ISA_DECLARE(collocation_kernel)

static inline size_t collocation_pad(size_t count)
{
    return (count + COLLOCATION_PADDING - 1) / COLLOCATION_PADDING * COLLOCATION_PADDING;
}

void collocation_init(struct collocation *c, size_t n, enum isa isa);
void collocation_fini(struct collocation *c);

/* Factorises the matrix of Newton's method, D - jacobian. Returns false if it is singular. */
bool collocation_factor(struct collocation *c);
/* Multiplies a vector over the nodes by the inverse of that matrix. */
void collocation_solve(const struct collocation *c, double *vector);
/* The same for the first `count` columns of x[stage][state][collocation_pad(count)], which is
 * aligned for vectors. */
void collocation_solve_several(const struct collocation *c, double *x, size_t count);

/* Subtracts D Z from `rate`. */
void collocation_subtract_derivative(const struct collocation *c, const double *increment,
                                     double *rate);

/* Writes the weights of the increments in the value of their polynomial at s. */
void collocation_find_weights(const struct collocation *c, double s, double weight[STAGES]);

/* Writes coefficient[0..STAGES] of the polynomial in s that is 0 at s = 0 and increment[j * stride]
 * at node j. Returns an estimate of its distance from a smooth function with those values. */
double collocation_interpolate(const double *increment, size_t stride, double *coefficient);

#endif
