/* See lu.h. Row k was exchanged with row pivot[k] at step k. The diagonal of the complex factors
 * holds the reciprocals of the pivots. */
#include "common/numeric/lu.h"

#include <math.h>

static void exchange(double *x, double *y, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        double kept = x[i];
        x[i] = y[i];
        y[i] = kept;
    }
}

/* Chooses the pivot of column k and moves its row up. `im` may be NULL. */
static bool place_pivot(size_t n, double *re, double *im, size_t k, size_t *pivot)
{
    double largest = 0;
    pivot[k] = k;
    for (size_t i = k; i < n; i++) {
        double size = fabs(re[i * n + k]) + (im != NULL ? fabs(im[i * n + k]) : 0);
        if (!isfinite(size))
            return false;
        if (size > largest) {
            largest = size;
            pivot[k] = i;
        }
    }
    exchange(&re[k * n], &re[pivot[k] * n], n);
    if (im != NULL)
        exchange(&im[k * n], &im[pivot[k] * n], n);
    return largest > 0;
}

bool lu_factor(size_t n, double *a, size_t *pivot)
{
    for (size_t k = 0; k < n; k++) {
        if (!place_pivot(n, a, NULL, k, pivot))
            return false;
        for (size_t i = k + 1; i < n; i++) {
            const double factor = a[i * n + k] /= a[k * n + k];
            if (factor == 0)
                continue;
            for (size_t j = k + 1; j < n; j++)
                a[i * n + j] -= factor * a[k * n + j];
        }
    }
    return true;
}

void lu_solve(size_t n, const double *factors, const size_t *pivot, double *b)
{
    for (size_t i = 0; i < n; i++) {
        exchange(&b[i], &b[pivot[i]], 1);
        for (size_t j = 0; j < i; j++)
            b[i] -= factors[i * n + j] * b[j];
    }
    for (size_t i = n; i-- > 0;) {
        for (size_t j = i + 1; j < n; j++)
            b[i] -= factors[i * n + j] * b[j];
        b[i] /= factors[i * n + i];
    }
}

/* Subtracts multiples of the rows [first, end) of x from a row. */
static void subtract_rows(size_t n, const double *factor, const double *x, size_t first, size_t end,
                          double *row)
{
    for (size_t j = first; j < end; j++) {
        const double f = factor[j];
        for (size_t k = 0; f != 0 && k < n; k++)
            row[k] -= f * x[j * n + k];
    }
}

/* Does what lu_solve does, for all columns at once. */
void lu_invert(size_t n, const double *factors, const size_t *pivot, double *inverse)
{
    for (size_t k = 0; k < n * n; k++)
        inverse[k] = k % (n + 1) == 0;
    for (size_t i = 0; i < n; i++) {
        exchange(&inverse[i * n], &inverse[pivot[i] * n], n);
        subtract_rows(n, &factors[i * n], inverse, 0, i, &inverse[i * n]);
    }
    for (size_t i = n; i-- > 0;) {
        subtract_rows(n, &factors[i * n], inverse, i + 1, n, &inverse[i * n]);
        for (size_t k = 0; k < n; k++)
            inverse[i * n + k] /= factors[i * n + i];
    }
}

/* x = x y */
static void multiply(double *x_re, double *x_im, double y_re, double y_im)
{
    const double re = *x_re * y_re - *x_im * y_im;
    *x_im = *x_re * y_im + *x_im * y_re;
    *x_re = re;
}

/* x = x - y z */
static void subtract_product(double *x_re, double *x_im, double y_re, double y_im, double z_re,
                             double z_im)
{
    *x_re -= y_re * z_re - y_im * z_im;
    *x_im -= y_re * z_im + y_im * z_re;
}

bool lu_factor_complex(size_t n, double *re, double *im, size_t *pivot)
{
    for (size_t k = 0; k < n; k++) {
        if (!place_pivot(n, re, im, k, pivot))
            return false;
        const size_t kk = k * n + k;
        const double size = fabs(re[kk]) + fabs(im[kk]), x = re[kk] / size, y = im[kk] / size;
        re[kk] = x / (x * x + y * y) / size;
        im[kk] = -y / (x * x + y * y) / size;
        for (size_t i = k + 1; i < n; i++) {
            multiply(&re[i * n + k], &im[i * n + k], re[kk], im[kk]);
            for (size_t j = k + 1; j < n; j++)
                subtract_product(&re[i * n + j], &im[i * n + j], re[i * n + k], im[i * n + k],
                                 re[k * n + j], im[k * n + j]);
        }
    }
    return true;
}

void lu_solve_complex(size_t n, const double *re, const double *im, const size_t *pivot,
                      double *b_re, double *b_im)
{
    for (size_t i = 0; i < n; i++) {
        exchange(&b_re[i], &b_re[pivot[i]], 1);
        exchange(&b_im[i], &b_im[pivot[i]], 1);
        for (size_t j = 0; j < i; j++)
            subtract_product(&b_re[i], &b_im[i], re[i * n + j], im[i * n + j], b_re[j], b_im[j]);
    }
    for (size_t i = n; i-- > 0;) {
        for (size_t j = i + 1; j < n; j++)
            subtract_product(&b_re[i], &b_im[i], re[i * n + j], im[i * n + j], b_re[j], b_im[j]);
        multiply(&b_re[i], &b_im[i], re[i * n + i], im[i * n + i]);
    }
}
