#ifndef COMMON_SOLVER_COLLOCATION_ELEMENT_H
#define COMMON_SOLVER_COLLOCATION_ELEMENT_H

#include <stddef.h>

/* A polynomial on [0, 1], given by its values at the Gauss points. Transparent.
 *
 * The values of a solution of x' = f are x(0) + integral f. This is the discontinuous Galerkin
 * method. Like Radau IIA it is L-stable and has the order 2 size - 1 at the end. Unlike Radau IIA
 * it evaluates f at neither end, where a coefficient may be singular. */

enum { ELEMENT_SIZE_MAX = 24 };

struct element {
    size_t size;
    double node[ELEMENT_SIZE_MAX], weight[ELEMENT_SIZE_MAX];
    double integral[ELEMENT_SIZE_MAX][ELEMENT_SIZE_MAX];
    double end[ELEMENT_SIZE_MAX];     /* weights for the value at 1 */
    double tail[2][ELEMENT_SIZE_MAX]; /* weights for the two highest Legendre coefficients */
    double barycentric[ELEMENT_SIZE_MAX];
};

void element_init(struct element *e, size_t size);

/* Writes weight[size] for the value at x. */
void element_interpolate(const struct element *e, double x, double *weight);

static inline double element_sum(const struct element *e, const double *weight, const double *value)
{
    double even = 0, odd = 0;
    for (size_t i = 0; i < e->size; i += 2) {
        even += weight[i] * value[i];
        odd += weight[i + 1] * value[i + 1];
    }
    return even + odd;
}

#endif
