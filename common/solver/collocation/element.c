/* See element.h. All weights follow from the Legendre polynomials P_k at the nodes. */
#include "common/solver/collocation/element.h"

#include <assert.h>
#include <math.h>

/* Writes P_0 to P_n at x in [-1, 1]. */
static void evaluate_legendre(double x, size_t n, double *p)
{
    p[0] = 1;
    p[1] = x;
    for (size_t k = 1; k < n; k++)
        p[k + 1] = ((double)(2 * k + 1) * x * p[k] - (double)k * p[k - 1]) / (double)(k + 1);
}

/* Returns zero number i of P_n, by Newton's method, and leaves the polynomials there in p. */
static double find_zero(size_t n, size_t i, double *p)
{
    double x = -cos(M_PI * ((double)i + 0.75) / ((double)n + 0.5));
    for (int iteration = 0; iteration < 6; iteration++) {
        evaluate_legendre(x, n, p);
        x -= p[n] * (1 - x * x) / ((double)n * (p[n - 1] - x * p[n]));
    }
    evaluate_legendre(x, n, p);
    return x;
}

void element_init(struct element *e, size_t size)
{
    assert(size % 2 == 0 && size <= ELEMENT_SIZE_MAX);
    double p[ELEMENT_SIZE_MAX][ELEMENT_SIZE_MAX + 1];
    e->size = size;
    for (size_t i = 0; i < size; i++) {
        const double x = find_zero(size, i, p[i]);
        double sum = 0;
        for (size_t k = 0; k < size; k++)
            sum += (double)(2 * k + 1) * p[i][k] * p[i][k];
        e->node[i] = (1 + x) / 2;
        e->weight[i] = 1 / sum;
        e->barycentric[i] = (i % 2 == 0 ? 1 : -1) * sqrt((1 - x) * (1 + x) / sum);
        for (size_t k = size - 2; k < size; k++)
            e->tail[size - 1 - k][i] = (double)(2 * k + 1) * p[i][k] / sum;
    }
    /* Gauss's Runge-Kutta matrix lacks only the first term of this sum. */
    for (size_t i = 0; i < size; i++)
        for (size_t j = 0; j < size; j++) {
            double sum = p[i][size - 1] * p[j][size - 1];
            for (size_t k = size - 1; k > 0; k--)
                sum += p[j][k] * (p[i][k + 1] - p[i][k - 1]);
            e->integral[i][j] = e->weight[j] * (sum / 2 + e->node[i]);
        }
    element_interpolate(e, 1, e->end);
}

void element_interpolate(const struct element *e, double x, double *weight)
{
    double sum = 0;
    for (size_t i = 0; i < e->size; i++) {
        weight[i] = e->barycentric[i] / (x != e->node[i] ? x - e->node[i] : 0x1p-200);
        sum += weight[i];
    }
    for (size_t i = 0; i < e->size; i++)
        weight[i] /= sum;
}
