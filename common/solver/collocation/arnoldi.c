/* See arnoldi.h. A small residual shows that a Ritz value is an eigenvalue, but not that it is the
 * largest one. The iteration therefore ends by another test. Let v be the start vector, H the
 * Hessenberg matrix, and p its characteristic polynomial. Then |p(U) v| is the product of the
 * subdiagonal entries of H. For an eigenvalue z with the left eigenvector y, |p(z)| |y v| is at
 * most this product. Wherever |p| is much larger, U has no eigenvalue, unless the pseudo-random v
 * is almost orthogonal to y. */
#include "common/solver/collocation/arnoldi.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/numeric/lu.h"
#include "common/numeric/real_qr.h"
#include "common/solver/method/method.h"
#include <math.h>
#include <stdint.h>

#define DIMENSION_MAX 640       /* the QR algorithm then takes about a second */
#define BASIS_MAX     (1 << 23) /* numbers */
#define UNLUCKY       1e-8      /* the probability of a start vector that hides an eigenvalue */
#define NORM_MAX      1e150     /* squares must not overflow */
#define RIVALS_MAX    4         /* Ritz values whose conditioning is examined, ... */
#define RIVAL_GAP     1e-4      /* ... if they are so close to the radius */

/* Returns a number between -1 and 1 (Knuth's linear congruential generator). */
static double draw(uint64_t *state)
{
    *state = *state * 6364136223846793005u + 1442695040888963407u;
    return (double)(*state >> 11) * 0x1p-52 - 1;
}

static double multiply(const double *x, const double *y, size_t n)
{
    double sum[4] = {0};
    for (size_t i = 0; i + 4 <= n; i += 4)
        for (size_t k = 0; k < 4; k++)
            sum[k] += x[i + k] * y[i + k];
    for (size_t i = n - n % 4; i < n; i++)
        sum[0] += x[i] * y[i];
    return (sum[0] + sum[1]) + (sum[2] + sum[3]);
}

static double normalise(double *x, size_t n)
{
    const double length = sqrt(multiply(x, x, n)), factor = length > 0 ? 1 / length : 0;
    for (size_t i = 0; i < n; i++)
        x[i] *= factor;
    return length;
}

static double *find_column(const struct arnoldi *a, size_t j)
{
    return &a->hessenberg[j * (j + 3) / 2];
}

/* Returns the square part of H times the factor, owned, by rows. */
static double *copy_hessenberg(const struct arnoldi *a, double factor)
{
    const size_t k = a->dimension;
    double *h = mem_alloc(k * k, sizeof *h);
    for (size_t j = 0; j < k; j++)
        for (size_t i = 0; i <= j + 1 && i < k; i++)
            h[i * k + j] = factor * find_column(a, j)[i];
    return h;
}

/* ---- the iteration ---- */

static void reserve(struct arnoldi *a, size_t size, size_t capacity)
{
    a->capacity = capacity;
    a->basis = mem_resize(a->basis, (capacity + 1) * size, sizeof *a->basis);
    a->hessenberg = mem_resize(a->hessenberg, capacity * (capacity + 3) / 2, sizeof(double));
    a->ritz.re = mem_resize(a->ritz.re, 2 * capacity, sizeof(double));
    a->ritz.im = a->ritz.re + capacity;
}

/* Adds a vector to the basis, by Gram-Schmidt applied twice. Returns false after an overflow. */
static bool extend(struct arnoldi *a, const struct linear_map *u)
{
    const size_t n = u->size, k = a->dimension++;
    double *h = find_column(a, k), *restrict w = &a->basis[(k + 1) * n];
    u->apply(u->context, &a->basis[k * n], w);
    const double length = sqrt(multiply(w, w, n));
    for (int pass = 0; pass < 2; pass++)
        for (size_t j = 0; j <= k; j++) {
            const double *restrict v = &a->basis[j * n], share = multiply(v, w, n);
            h[j] = pass == 0 ? share : h[j] + share;
            for (size_t i = 0; i < n; i++)
                w[i] -= share * v[i];
        }
    h[k + 1] = normalise(w, n);
    a->norm = find_greater(length, a->norm);
    return length < NORM_MAX;
}

/* Whether U maps the basis into its own span, up to rounding. */
static bool is_invariant(const struct arnoldi *a, size_t size)
{
    const size_t k = a->dimension;
    return k == size || find_column(a, k - 1)[k] <= 0x1p-53 * a->norm;
}

static bool find_ritz_values(struct arnoldi *a)
{
    const double scale = a->norm > 0 ? a->norm : 1;
    double *h AUTO_FREE = copy_hessenberg(a, 1 / scale);
    const bool has_converged = real_qr_find_eigenvalues(a->dimension, h, a->ritz);
    a->radius = 0;
    for (size_t i = 0; has_converged && i < a->dimension; i++) {
        a->ritz.re[i] *= scale;
        a->ritz.im[i] *= scale;
        a->radius = find_greater(hypot(a->ritz.re[i], a->ritz.im[i]), a->radius);
    }
    return has_converged;
}

/* Returns the factor that moves Ritz value i to the circle just outside all of them. */
static double find_stretch(const struct arnoldi *a, size_t i, double margin)
{
    return a->radius * (1 + margin) / hypot(a->ritz.re[i], a->ritz.im[i]);
}

/* Applies the test on that circle, where it comes nearest to each large Ritz value. */
static bool excludes_larger(const struct arnoldi *a, size_t size, double margin)
{
    const struct split_complex z = a->ritz;
    for (size_t i = 0; i < a->dimension; i++) {
        const double stretch = find_stretch(a, i, margin);
        if (z.im[i] < 0 || stretch > 2)
            continue;
        double ratio = UNLUCKY * UNLUCKY / (double)size; /* squared, and times 2^-exponent */
        int exponent = 0, change;
        for (size_t j = 0; j < a->dimension; j++) {
            const double h = find_column(a, j)[j + 1];
            const double re = (stretch * z.re[i] - z.re[j]) / h;
            const double im = (stretch * z.im[i] - z.im[j]) / h;
            ratio = frexp(ratio * (re * re + im * im), &change);
            exponent += change;
        }
        if (!(ratio > 0 && exponent > 0))
            return false;
    }
    return true;
}

void arnoldi_fini(struct arnoldi *a)
{
    mem_free(a->basis);
    mem_free(a->hessenberg);
    mem_free(a->ritz.re);
}

enum arnoldi_status arnoldi_run(struct arnoldi *a, const struct linear_map *u, double accuracy,
                                const struct progress *progress)
{
    const size_t limit = BASIS_MAX / u->size < DIMENSION_MAX ? BASIS_MAX / u->size : DIMENSION_MAX;
    uint64_t seed = 1;
    a->dimension = 0;
    a->norm = 0;
    reserve(a, u->size, 12);
    for (size_t i = 0; i < u->size; i++)
        a->basis[i] = draw(&seed);
    normalise(a->basis, u->size);
    for (;;) {
        if (!extend(a, u))
            return ARNOLDI_OVERFLOW;
        if (progress_repeat((void *)progress, 0))
            return ARNOLDI_STOPPED;
        if (is_invariant(a, u->size))
            return find_ritz_values(a) ? ARNOLDI_CONVERGED : ARNOLDI_TOO_LARGE;
        if (a->dimension < a->capacity)
            continue;
        if (find_ritz_values(a) && excludes_larger(a, u->size, accuracy))
            return ARNOLDI_CONVERGED;
        if (a->capacity >= limit)
            return ARNOLDI_TOO_LARGE;
        reserve(a, u->size, a->capacity * 4 / 3 < limit ? a->capacity * 4 / 3 : limit);
    }
}

/* ---- conditioning ---- */

/* Estimates the norm of the resolvent of H / a->norm at z / a->norm, from random vectors. */
static double estimate_resolvent(const struct arnoldi *a, double z_re, double z_im)
{
    const size_t k = a->dimension;
    double *re AUTO_FREE = copy_hessenberg(a, -1 / a->norm),
               *im AUTO_FREE = mem_alloc(k * k + 2 * k, sizeof *im);
    double *x = im + k * k, square = INFINITY;
    size_t *pivot AUTO_FREE = mem_alloc(k, sizeof *pivot);
    uint64_t seed = 2;
    for (size_t i = 0; i < k; i++) {
        re[i * k + i] += z_re / a->norm;
        im[i * k + i] = z_im / a->norm;
    }
    if (lu_factor_complex(k, re, im, pivot)) {
        square = 0;
        for (int sample = 0; sample < 4; sample++) {
            for (size_t i = 0; i < 2 * k; i++)
                x[i] = draw(&seed);
            lu_solve_complex(k, re, im, pivot, x, x + k);
            square += multiply(x, x, 2 * k);
        }
    }
    return sqrt(square / 2);
}

static bool is_in_pseudospectrum(const struct arnoldi *a, size_t i, double margin,
                                 double perturbation)
{
    const double stretch = find_stretch(a, i, margin);
    const double norm = estimate_resolvent(a, stretch * a->ritz.re[i], stretch * a->ritz.im[i]);
    return !(perturbation * norm < 1);
}

/* Widens a ring until both its circles leave the pseudospectrum. This also holds for multiple
 * eigenvalues, which have no condition number. */
double arnoldi_bound_error(const struct arnoldi *a, double perturbation, double accuracy)
{
    double margin = find_greater(accuracy, perturbation);
    for (size_t i = 0, rivals = 0; i < a->dimension; i++) {
        const double gap = find_stretch(a, i, 0) - 1;
        if (a->ritz.im[i] < 0 || gap > RIVAL_GAP || (gap > 0x1p-50 && ++rivals > RIVALS_MAX))
            continue;
        while (margin < 0.5 && (is_in_pseudospectrum(a, i, margin, perturbation) ||
                                is_in_pseudospectrum(a, i, -margin - gap, perturbation)))
            margin *= 2;
    }
    return margin < 0.5 ? margin : INFINITY;
}
