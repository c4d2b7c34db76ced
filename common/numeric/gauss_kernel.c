/* See gauss_kernel.h. Compiled once per instruction set. */
#include "common/numeric/gauss_kernel.h"

#include "common/simd/vector.h"
#include <assert.h>
#include <math.h>
#include <string.h>

/* ---- Clenshaw's recurrence at many points ---- */

#define CHAINS 4 /* independent vectors, which hide the latency of the recurrence */
#define BLOCK  ((size_t)CHAINS * WIDTH)

static inline void evaluate_block(const double *coef, int n, const double *x, double *out)
{
    vector b1[CHAINS] = {0}, b2[CHAINS] = {0};
    for (int k = n - 1; k >= 0; k--)
        for (int g = 0; g < CHAINS; g++) {
            const vector at = ((const loose *)x)[g];
            const vector b0 = coef[k] + LEGENDRE_RISE[k] * at * b1[g] - LEGENDRE_FALL[k] * b2[g];
            b2[g] = b1[g];
            b1[g] = b0;
        }
    for (int g = 0; g < CHAINS; g++)
        ((loose *)out)[g] = b1[g];
}

static void evaluate(const double *coef, int n, size_t count, const double *x, double *out)
{
    size_t from = 0;
    for (; from + BLOCK <= count; from += BLOCK)
        evaluate_block(coef, n, x + from, out + from);
    if (from == count)
        return;
    double rest[BLOCK] = {0};
    memcpy(rest, x + from, (count - from) * sizeof *rest);
    evaluate_block(coef, n, rest, rest);
    memcpy(out + from, rest, (count - from) * sizeof *rest);
}

/* ---- collocation steps ---- */

/* The loops of a step are short, so they are compiled for each number of points. */
#define SPECIALISED static inline __attribute__((always_inline))

/* Row k has the pivot. Column k is written after the rest of each row, because loading a vector
 * just after storing one of its elements stalls the processor. */
SPECIALISED void eliminate_column(double a[GAUSS_MAX][GAUSS_MAX], int n, int k)
{
    const double inverse = 1 / a[k][k];
    double row[GAUSS_MAX];
    for (int j = 0; j < n; j++)
        row[j] = a[k][j] * inverse;
    for (int i = 0; i < n; i++) {
        const double factor = a[i][k];
        for (int j = 0; j < n; j++)
            a[i][j] -= factor * row[j];
        a[i][k] = 0 - factor * inverse;
    }
    for (int j = 0; j < n; j++)
        a[k][j] = row[j];
    a[k][k] = inverse;
}

/* Gauss-Jordan elimination with row pivots. Returns -1 if a is singular to working precision. */
SPECIALISED int invert(double a[GAUSS_MAX][GAUSS_MAX], int n)
{
    int pivot[GAUSS_MAX];
    assert(n > 0 && n <= GAUSS_MAX);
    for (int k = 0; k < n; k++) {
        int best = k;
        for (int i = k + 1; i < n; i++)
            if (fabs(a[i][k]) > fabs(a[best][k]))
                best = i;
        if (!(fabs(a[best][k]) > 1e-13))
            return -1;
        pivot[k] = best;
        for (int j = 0; best != k && j < n; j++) {
            double swap = a[k][j];
            a[k][j] = a[best][j];
            a[best][j] = swap;
        }
        eliminate_column(a, n, k);
    }
    for (int k = n - 1; k >= 0; k--) {
        for (int i = 0; pivot[k] != k && i < n; i++) {
            double swap = a[i][k];
            a[i][k] = a[i][pivot[k]];
            a[i][pivot[k]] = swap;
        }
    }
    return 0;
}

/* The unknowns are the accelerations f = z'' at the points: z = z0 + x z0' + twice f, z' = z0' +
 * once f, f = -(k z + d z' + r), hence (1 + k twice + d once) f = -(k (z0 + x z0') + d z0' + r). */
/* What the step makes of each input: z = 1 or z' = 1 at its start, a load of 1 at one of its
 * points. The inner loops run over the inputs, each of which is summed in the order of the points.
 */
SPECIALISED void answer(struct step *s, const struct gauss *g, int n, const double *k,
                        const double *d, double inverse[GAUSS_MAX][GAUSS_MAX])
{
    double f[GAUSS_MAX][STEP_MAX], out[STEP_MAX][STEP_MAX];
    assert(n >= 4 && n <= GAUSS_MAX);
    for (int i = 0; i < n + 2; i++)
        for (int in = 0; in < n + 2; in++)
            out[i][in] = 0;
    for (int i = 0; i < n; i++) {
        double one = 0, slope = 0;
        for (int j = 0; j < n; j++) {
            one += inverse[i][j] * k[j];
            slope += inverse[i][j] * (k[j] * g->x[j] + (d != NULL ? d[j] : 0));
        }
        f[i][0] = -one;
        f[i][1] = -slope;
        for (int l = 0; l < n; l++)
            f[i][2 + l] = -inverse[i][l];
    }
    for (int j = 0; j < n; j++)
        for (int i = 0; i < n; i++)
            for (int in = 0; in < n + 2; in++)
                out[i][in] += g->twice[i][j] * f[j][in];
    for (int i = 0; i < n; i++)
        for (int in = 0; in < n + 2; in++) {
            out[n][in] += g->b[i] * (1 - g->x[i]) * f[i][in];
            out[n + 1][in] += g->b[i] * f[i][in];
        }
    s->change[0] = out[n][0];
    s->change[1] = out[n + 1][1];
    for (int i = 0; i < n; i++) {
        out[i][0] += 1;
        out[i][1] += g->x[i];
    }
    out[n][0] += 1;
    out[n][1] += 1;
    out[n + 1][1] += 1;
    for (int in = 0; in < n + 2; in++)
        for (int i = 0; i < n + 2; i++)
            s->m[in][i] = out[i][in];
}

SPECIALISED int solve_step(struct step *s, const struct gauss *g, int n, const double *k,
                           const double *d)
{
    double inverse[GAUSS_MAX][GAUSS_MAX];
    for (int i = 0; i < n; i++)
        for (int j = 0; j < n; j++)
            inverse[i][j] =
                (i == j) + k[i] * g->twice[i][j] + (d != NULL ? d[i] * g->once[i][j] : 0);
    if (invert(inverse, n) != 0)
        return -1;
    s->n = n;
    answer(s, g, n, k, d, inverse);
    return 0;
}

static int init_step(struct step *s, const struct gauss *g, const double *k, const double *d)
{
    return g->n == 4   ? solve_step(s, g, 4, k, d)
           : g->n == 8 ? solve_step(s, g, 8, k, d)
                       : solve_step(s, g, GAUSS_MAX, k, d);
}

ISA_DEFINE(gauss_kernel) = {evaluate, init_step};
