/* See inverse_iteration.h. Each of the SHIFTS places of a struct stage_values has its own shift s
 * and its own vector x. With y = (s I - A)^-1 x, an eigenvalue is about s - (y* x) / (y* y). */
#include "common/solver/radau/inverse_iteration.h"

#include <math.h>
#include <stdint.h>
#include <string.h>

/* After so many iterations, each shift moves to its estimate. That happens only a few times. */
constexpr int ITERATIONS = 3;
constexpr int FACTORISATIONS_MAX = 5;

/* A shift stays this share of its modulus beside an estimate, so that no pivot vanishes. */
constexpr double SHIFT_OFFSET = 0x1p-12;

/* The residual of an eigenvector must be below the first share of its eigenvalue. Two eigenvalues
 * that differ by less than the second share count as one. */
constexpr double RESIDUAL_MAX = 0x1p-30;
constexpr double SEPARATION_MIN = 0x1p-10;

/* An eigenvalue must lie clearly within the contour, or else it may not be one that was counted. */
constexpr double RADIUS_MARGIN = 1.02;
constexpr double COSINE_MIN = -0.48;

/* A growing step has only just carried an unknown mode beyond the radius. Shifts without a guess
 * therefore lie on the imaginary axis, from that radius on, with this ratio. */
constexpr double LADDER_RATIO = 1.7;

static void draw_vectors(struct stage_values *x, size_t n)
{
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < STAGES; j++) {
            const uint32_t number = (uint32_t)(i * STAGES + j + 1);
            x[i].at[j] = 0x1p-32 * (double)(number * number * 2654435761U) - 0.25;
        }
}

/* Returns the estimate of one place, with its residual as the radius, and normalises y there. */
static struct disc estimate_mode(const struct stage_values *shifts, const struct stage_values *x,
                                 struct stage_values *y, size_t n, size_t re)
{
    const size_t im = SHIFTS + re;
    double square = 0, a = 0, b = 0, residual = 0;
    for (size_t i = 0; i < n; i++) {
        square += y[i].at[re] * y[i].at[re] + y[i].at[im] * y[i].at[im];
        a += y[i].at[re] * x[i].at[re] + y[i].at[im] * x[i].at[im];
        b += y[i].at[re] * x[i].at[im] - y[i].at[im] * x[i].at[re];
    }
    a /= square;
    b /= square;
    const double scale = 1 / sqrt(square);
    for (size_t i = 0; i < n; i++) {
        const double u = x[i].at[re] - (a * y[i].at[re] - b * y[i].at[im]);
        const double v = x[i].at[im] - (a * y[i].at[im] + b * y[i].at[re]);
        residual += u * u + v * v;
        y[i].at[re] *= scale;
        y[i].at[im] *= scale;
    }
    return (struct disc){shifts->at[re] - a, shifts->at[im] - b, scale * sqrt(residual)};
}

/* Lists an estimate if it has converged to a counted mode that is not listed yet. */
static void add_mode(struct mode_pairs *found, struct disc z, double radius)
{
    const double modulus = sqrt(z.re * z.re + z.im * z.im);
    z.im = fabs(z.im);
    bool is_new = z.radius <= RESIDUAL_MAX * modulus && z.im > SEPARATION_MIN * modulus &&
                  modulus > RADIUS_MARGIN * radius && z.re > COSINE_MIN * modulus;
    for (const struct disc *other = found->z; other < found->z + found->count; other++)
        is_new &= fabs(z.re - other->re) + fabs(z.im - other->im) > SEPARATION_MIN * modulus;
    if (is_new)
        found->z[found->count++] = (struct disc){z.re, z.im, 0};
}

bool inverse_iteration_find_modes(struct iteration_matrix *m, const struct stage_values *jacobian,
                                  size_t node, struct mode_count counted, struct mode_pairs *pairs,
                                  struct stage_values *scratch)
{
    constexpr int PAIRS_MAX = SHIFTS;
    if (counted.pairs < 1 || counted.pairs > PAIRS_MAX || counted.pairs != floor(counted.pairs))
        return false;
    const size_t n = m->pattern->sparsity->n;
    struct stage_values shifts, *x = scratch, *y = scratch + n;
    struct disc z[SHIFTS];
    double frequency = counted.radius;
    for (size_t j = 0; j < SHIFTS; j++)
        z[j] = j < pairs->count ? pairs->z[j] : (struct disc){.im = frequency *= LADDER_RATIO};
    draw_vectors(y, n);
    for (int step = 0; step < FACTORISATIONS_MAX * ITERATIONS; step++) {
        if (step % ITERATIONS == 0) {
            for (size_t j = 0; j < SHIFTS; j++) {
                shifts.at[j] = z[j].re + SHIFT_OFFSET * fabs(z[j].im);
                shifts.at[SHIFTS + j] = z[j].im;
            }
            iteration_matrix_factor(m, m->pattern,
                                    (struct shifted_jacobian){jacobian, &shifts, node});
        }
        memcpy(x, y, n * sizeof *x);
        m->kernel->solve(m, y, 1);
        struct mode_pairs found = {};
        for (size_t j = 0; j < SHIFTS; j++) {
            z[j] = estimate_mode(&shifts, x, y, n, j);
            add_mode(&found, z[j], counted.radius);
        }
        if ((double)found.count == counted.pairs) {
            *pairs = found;
            return true;
        }
    }
    return false;
}
