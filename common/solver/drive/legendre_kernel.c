/* Clenshaw's recurrence at many points, with the bits of legendre_eval. Compiled once per
 * instruction set. */
#include "common/solver/drive/legendre_kernel.h"

#include "common/simd/vector.h"
#include "common/solver/drive/gauss.h"
#include <string.h>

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

ISA_DEFINE(legendre_kernel) = {evaluate};
