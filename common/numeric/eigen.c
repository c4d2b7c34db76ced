/* See eigen.h. Let X be approximate eigenvectors of A, L the approximate eigenvalues and
 * R = A X - X L. For any error D of A, X^-1 (A + D) X = L + X^-1 (R + D X), to which Gershgorin's
 * theorem is applied. The bound holds however inaccurate X and L are. */
#include "common/numeric/eigen.h"

#include "common/base/buf.h"
#include "common/base/extremes.h"
#include "common/numeric/lu.h"
#include "common/numeric/real_qr.h"
#include "common/numeric/schur.h"
#include <assert.h>
#include <math.h>
#include <string.h>

#define UNIT_ROUNDOFF 0x1p-53
#define CONDITION_MAX 1e14 /* of X: up to here its computed inverse is accurate enough */

struct eigen {
    size_t capacity, n;
    double scale;            /* by which the matrix has been divided; NaN if it is not finite */
    struct split_complex a;  /* balanced, and scaled to the order of 1 */
    double *error;           /* of a */
    struct split_complex t;  /* its Schur form */
    struct split_complex qt; /* the Schur vectors, as rows */
    struct split_complex x;  /* the eigenvectors, as rows */
    struct split_complex r;  /* the columns of R, as rows */
    struct split_complex v;  /* a vector */
    double *x_sum, *defect;  /* row sums of |X|, and of |D X| plus the rounding errors of R */
    double *radius, *widened;
    size_t *index; /* pivots, then the numbers of clusters */
    double *storage;
};

static double *take(double **next, size_t count)
{
    *next += count;
    return *next - count;
}

struct eigen *eigen_create(size_t capacity)
{
    struct eigen *e = mem_alloc(1, sizeof *e);
    double **matrix[] = {&e->a.re,  &e->a.im, &e->error, &e->t.re, &e->t.im, &e->qt.re,
                         &e->qt.im, &e->x.re, &e->x.im,  &e->r.re, &e->r.im};
    double **vector[] = {&e->v.re, &e->v.im, &e->x_sum, &e->defect, &e->radius, &e->widened};
    const size_t matrices = sizeof matrix / sizeof *matrix,
                 vectors = sizeof vector / sizeof *vector;
    double *next = mem_alloc((matrices * capacity + vectors) * capacity + 1, sizeof *next);
    e->capacity = capacity;
    e->storage = next;
    e->index = mem_alloc(capacity + 1, sizeof *e->index);
    for (size_t i = 0; i < matrices; i++)
        *matrix[i] = take(&next, capacity * capacity);
    for (size_t i = 0; i < vectors; i++)
        *vector[i] = take(&next, capacity);
    return e;
}

void eigen_destroy(struct eigen *e)
{
    if (e == NULL)
        return;
    mem_free(e->storage);
    mem_free(e->index);
    mem_free(e);
}

/* At least the modulus. */
static double find_size(struct split_complex z, size_t k)
{
    return fabs(z.re[k]) + fabs(z.im[k]);
}

/* ---- scaling ---- */

static void scale_entry(struct eigen *e, size_t k, double factor)
{
    e->a.re[k] *= factor;
    e->a.im[k] *= factor;
    e->error[k] *= factor;
}

/* Scales row and column i by powers of two toward equal norms. Returns whether it changed them. */
static bool balance_row(struct eigen *e, size_t i)
{
    const size_t n = e->n;
    double row = 0, column = 0;
    for (size_t j = 0; j < n; j++) {
        row += find_size(e->a, i * n + j) + e->error[i * n + j];
        column += find_size(e->a, j * n + i) + e->error[j * n + i];
    }
    if (!(row > 0 && column > 0) || (row < 8 * column && column < 8 * row))
        return false;
    int row_exponent, column_exponent;
    frexp(row, &row_exponent);
    frexp(column, &column_exponent);
    const double factor = ldexp(1, (row_exponent - column_exponent) / 2);
    for (size_t j = 0; j < n; j++) {
        if (j == i)
            continue;
        scale_entry(e, i * n + j, 1 / factor);
        scale_entry(e, j * n + i, factor);
    }
    return true;
}

/* Copies and balances the matrix. Returns the factor by which it was then divided, or NaN. */
static double load_matrix(struct eigen *e, const struct uncertain_matrix *a)
{
    const size_t n = e->n = a->n;
    double sum = 0, largest = 0x1p-1000;
    for (size_t k = 0; k < n * n; k++) {
        e->a.re[k] = a->re[k];
        e->a.im[k] = a->im != NULL ? a->im[k] : 0;
        e->error[k] = a->error[k];
        sum += find_size(e->a, k) + e->error[k];
    }
    if (!(sum < 0x1p1020))
        return NAN;
    bool has_changed = true;
    for (int sweep = 0; sweep < 64 && has_changed; sweep++) {
        has_changed = false;
        for (size_t i = 0; i < n; i++)
            has_changed = balance_row(e, i) || has_changed;
    }
    for (size_t k = 0; k < n * n; k++)
        largest = find_greater(find_size(e->a, k) + e->error[k], largest);
    int exponent;
    frexp(largest, &exponent);
    const double scale = ldexp(1, exponent);
    for (size_t k = 0; k < n * n; k++)
        scale_entry(e, k, 1 / scale);
    return scale;
}

/* ---- eigenvectors ---- */

/* Writes eigenvector k of T to v, by back substitution. Differences of eigenvalues count as at
 * least `gap`, which keeps the vectors of a cluster independent at the cost of a residual. */
static void substitute_back(struct eigen *e, size_t k, double gap)
{
    const size_t n = e->n;
    const struct split_complex t = e->t, v = e->v;
    v.re[k] = 1;
    v.im[k] = 0;
    for (size_t i = k; i-- > 0;) {
        double re = 0, im = 0;
        for (size_t j = i + 1; j <= k; j++) {
            re += t.re[i * n + j] * v.re[j] - t.im[i * n + j] * v.im[j];
            im += t.re[i * n + j] * v.im[j] + t.im[i * n + j] * v.re[j];
        }
        double d_re = t.re[k * n + k] - t.re[i * n + i], d_im = t.im[k * n + k] - t.im[i * n + i];
        if (fabs(d_re) + fabs(d_im) < gap) {
            d_re = gap;
            d_im = 0;
        }
        const double scale = 1 / (d_re * d_re + d_im * d_im);
        v.re[i] = (re * d_re + im * d_im) * scale;
        v.im[i] = (im * d_re - re * d_im) * scale;
    }
}

/* Writes eigenvector k of A, of length 1, to row k of x. */
static void find_eigenvector(struct eigen *e, size_t k, double gap)
{
    const size_t n = e->n;
    double *restrict re = &e->x.re[k * n], *restrict im = &e->x.im[k * n], square = 0;
    substitute_back(e, k, gap);
    for (size_t j = 0; j <= k; j++)
        square += e->v.re[j] * e->v.re[j] + e->v.im[j] * e->v.im[j];
    const double scale = 1 / sqrt(square);
    memset(re, 0, n * sizeof *re);
    memset(im, 0, n * sizeof *im);
    for (size_t j = 0; j <= k; j++) {
        const double v_re = scale * e->v.re[j], v_im = scale * e->v.im[j];
        for (size_t i = 0; i < n; i++) {
            re[i] += e->qt.re[j * n + i] * v_re - e->qt.im[j * n + i] * v_im;
            im[i] += e->qt.re[j * n + i] * v_im + e->qt.im[j * n + i] * v_re;
        }
    }
}

/* ---- bounds ---- */

/* Computes row i of R, and returns defect[i]. */
static double find_residual(const struct eigen *e, size_t i)
{
    const size_t n = e->n;
    const double rounding = (double)(n + 3) * UNIT_ROUNDOFF;
    const double *a_re = &e->a.re[i * n], *a_im = &e->a.im[i * n];
    double sum = 0;
    for (size_t k = 0; k < n; k++) {
        const double *x_re = &e->x.re[k * n], *x_im = &e->x.im[k * n];
        double re = e->t.im[k * n + k] * x_im[i] - e->t.re[k * n + k] * x_re[i];
        double im = -e->t.re[k * n + k] * x_im[i] - e->t.im[k * n + k] * x_re[i];
        sum += rounding * (fabs(re) + fabs(im));
        for (size_t j = 0; j < n; j++) {
            re += a_re[j] * x_re[j] - a_im[j] * x_im[j];
            im += a_re[j] * x_im[j] + a_im[j] * x_re[j];
        }
        e->r.re[k * n + i] = re;
        e->r.im[k * n + i] = im;
        sum += rounding * (fabs(re) + fabs(im)) +
               (e->error[i * n + k] + rounding * find_size(e->a, i * n + k)) * e->x_sum[k];
    }
    return sum;
}

/* Returns at least the sum of the moduli of the row vector v R. */
static double project_residual(const struct eigen *e)
{
    const size_t n = e->n;
    double sum = 0;
    for (size_t k = 0; k < n; k++) {
        double re = 0, im = 0;
        for (size_t i = 0; i < n; i++) {
            re += e->v.re[i] * e->r.re[k * n + i] - e->v.im[i] * e->r.im[k * n + i];
            im += e->v.re[i] * e->r.im[k * n + i] + e->v.im[i] * e->r.re[k * n + i];
        }
        sum += fabs(re) + fabs(im);
    }
    return sum;
}

/* Writes Gershgorin's radii. Returns false if the eigenvectors are linearly dependent. */
static bool find_radii(struct eigen *e, double gap)
{
    const size_t n = e->n;
    memset(e->x_sum, 0, n * sizeof *e->x_sum);
    for (size_t k = 0; k < n; k++) {
        find_eigenvector(e, k, gap);
        for (size_t i = k * n; i < k * n + n; i++)
            e->x_sum[i - k * n] += sqrt(e->x.re[i] * e->x.re[i] + e->x.im[i] * e->x.im[i]);
    }
    for (size_t i = 0; i < n; i++)
        e->defect[i] = find_residual(e, i);
    if (!lu_factor_complex(n, e->x.re, e->x.im, e->index))
        return false;
    for (size_t k = 0; k < n; k++) { /* v becomes row k of X^-1 */
        double condition = 0, radius = 0;
        memset(e->v.re, 0, n * sizeof *e->v.re);
        memset(e->v.im, 0, n * sizeof *e->v.im);
        e->v.re[k] = 1;
        lu_solve_complex(n, e->x.re, e->x.im, e->index, e->v.re, e->v.im);
        for (size_t i = 0; i < n; i++) {
            const double size = sqrt(e->v.re[i] * e->v.re[i] + e->v.im[i] * e->v.im[i]);
            condition += size * e->x_sum[i];
            radius += size * e->defect[i];
        }
        if (!(condition < CONDITION_MAX))
            return false;
        e->radius[k] = (radius + project_residual(e)) * (1.01 + condition / CONDITION_MAX);
    }
    return true;
}

static double find_distance(const struct eigen *e, size_t i, size_t j)
{
    const size_t step = e->n + 1;
    const double re = e->t.re[i * step] - e->t.re[j * step];
    const double im = e->t.im[i * step] - e->t.im[j * step];
    return sqrt(re * re + im * im);
}

/* Widens each disc to cover the cluster of overlapping discs that it belongs to, for a cluster of k
 * discs contains k eigenvalues. Returns the largest radius. */
static double cover_clusters(struct eigen *e)
{
    const size_t n = e->n;
    size_t *cluster = e->index;
    double largest = 0;
    for (size_t i = 0; i < n; i++) {
        cluster[i] = i;
        for (size_t j = 0; j < i; j++) {
            const size_t joined = cluster[j];
            if (joined == i || find_distance(e, i, j) > e->radius[i] + e->radius[j])
                continue;
            for (size_t k = 0; k < i; k++)
                cluster[k] = cluster[k] == joined ? i : cluster[k];
        }
    }
    for (size_t i = 0; i < n; i++) {
        e->widened[i] = 0;
        for (size_t j = 0; j < n; j++)
            if (cluster[j] == cluster[i])
                e->widened[i] = find_greater(find_distance(e, i, j) + e->radius[j], e->widened[i]);
        largest = find_greater(e->widened[i], largest);
    }
    return largest;
}

/* Keeps the smallest discs that any of several gaps gives. The first gap suits distinct and
 * semisimple eigenvalues; its k-th root suits a Jordan block of size k. */
static void bound_eigenvalues(struct eigen *e, struct disc *disc)
{
    const size_t n = e->n;
    double gap = 64 * UNIT_ROUNDOFF, best = INFINITY;
    for (size_t k = 0; k < n * n; k++)
        gap = find_greater(e->error[k], gap);
    const double expected = 1e3 * (double)n * gap;
    for (int attempt = 0; attempt < 5 && best > expected && best > gap; attempt++) {
        const double largest = find_radii(e, gap) ? cover_clusters(e) : INFINITY;
        for (size_t i = 0; largest < best && i < n; i++)
            disc[i].radius = e->scale * e->widened[i];
        best = find_lesser(largest, best);
        gap = sqrt(gap);
    }
}

void eigen_enclose(struct eigen *e, const struct uncertain_matrix *a, struct disc *disc)
{
    const size_t n = a->n;
    assert(n <= e->capacity);
    e->scale = load_matrix(e, a);
    for (size_t i = 0; i < n; i++)
        disc[i] = (struct disc){NAN, NAN, INFINITY};
    if (isnan(e->scale))
        return;
    memcpy(e->t.re, e->a.re, n * n * sizeof *e->t.re);
    memcpy(e->t.im, e->a.im, n * n * sizeof *e->t.im);
    schur_decompose(n, e->t, e->qt);
    for (size_t i = 0; i < n; i++) {
        disc[i].re = e->scale * e->t.re[i * (n + 1)];
        disc[i].im = e->scale * e->t.im[i * (n + 1)];
    }
    bound_eigenvalues(e, disc);
}

bool eigen_estimate(struct eigen *e, const struct uncertain_matrix *a, struct disc *disc)
{
    assert(a->n <= e->capacity && a->im == NULL);
    const double scale = load_matrix(e, a);
    if (isnan(scale) || !real_qr_find_eigenvalues(a->n, e->a.re, e->v))
        return false;
    for (size_t i = 0; i < a->n; i++)
        disc[i] = (struct disc){scale * e->v.re[i], scale * e->v.im[i], 0};
    return true;
}
