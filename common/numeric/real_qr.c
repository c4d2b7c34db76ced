/* See real_qr.h. Gaussian elimination reduces the matrix to Hessenberg form, which skips the zeros
 * of a sparse one. Francis's double-shift steps then work on the block that has not yet deflated
 * (G. H. Golub, C. F. Van Loan, Matrix Computations, 1996, sections 7.4 and 7.5). */
#include "common/numeric/real_qr.h"

#include <math.h>

#define STEPS_MAX  60       /* for one deflation; two is typical */
#define NEGLIGIBLE 0x1p-300 /* squares of larger numbers do not underflow */

/* The rows and columns from `first` to `last` of a matrix of n rows. */
struct window {
    double *a;
    size_t n, first, last;
};

static double *find_entry(const struct window *w, size_t i, size_t j)
{
    return &w->a[i * w->n + j];
}

/* ---- Hessenberg form ---- */

static void exchange(double *x, double *y, size_t stride, size_t count)
{
    for (size_t k = 0; k < count * stride; k += stride) {
        const double kept = x[k];
        x[k] = y[k];
        y[k] = kept;
    }
}

/* Removes the entries of column j below the subdiagonal. */
static void reduce_column(size_t n, double *a, size_t j)
{
    const size_t k = j + 1;
    size_t pivot = k;
    for (size_t i = k + 1; i < n; i++)
        pivot = fabs(a[i * n + j]) > fabs(a[pivot * n + j]) ? i : pivot;
    if (pivot != k) {
        exchange(&a[k * n], &a[pivot * n], 1, n);
        exchange(&a[k], &a[pivot], n, n);
    }
    for (size_t i = k + 1; i < n; i++) {
        if (a[i * n + j] == 0)
            continue;
        const double factor = a[i * n + j] / a[k * n + j];
        a[i * n + j] = 0;
        for (size_t m = k; m < n; m++)
            a[i * n + m] -= factor * a[k * n + m];
        for (size_t m = 0; m < n; m++)
            a[m * n + k] += factor * a[m * n + i];
    }
}

/* ---- QR steps ---- */

/* The reflection I - tau u u^T with u = (1, v[0], v[1]). */
struct reflection {
    double tau, v[2];
};

/* Returns the reflection that maps x[3] to a multiple of (1, 0, 0). */
static struct reflection find_reflection(const double x[3])
{
    if (fabs(x[1]) + fabs(x[2]) < NEGLIGIBLE)
        return (struct reflection){0};
    const double norm = copysign(sqrt(x[0] * x[0] + x[1] * x[1] + x[2] * x[2]), x[0]);
    const double head = x[0] + norm;
    return (struct reflection){head / norm, {x[1] / head, x[2] / head}};
}

/* Reflects `count` groups of `size` entries, which is 2 or 3. The entries of a group are `inner`
 * apart, and the groups `outer`. */
static inline void reflect(struct reflection r, double *x, size_t size, size_t inner, size_t outer,
                           size_t count)
{
    for (const double *end = x + count * outer; x < end; x += outer) {
        const double third = size == 3 ? r.v[1] * x[2 * inner] : 0;
        const double share = r.tau * (x[0] + r.v[0] * x[inner] + third);
        x[0] -= share;
        x[inner] -= share * r.v[0];
        if (size == 3)
            x[2 * inner] -= share * r.v[1];
    }
}

/* Writes the first column of (A - s1)(A - s2). The shifts are the eigenvalues of the last 2 x 2
 * block; every tenth step moves them, to break a cycle. */
static void start_bulge(const struct window *w, int step, double x[3])
{
    const size_t n = w->n;
    const double *top = find_entry(w, w->first, w->first);
    const double *end = find_entry(w, w->last - 1, w->last - 1);
    const double offset = step % 10 == 9 ? 0.75 * (fabs(end[n]) + fabs(end[-1])) : 0;
    const double p = top[0] - (end[0] + offset), q = top[0] - (end[n + 1] + offset);
    x[0] = (p * q - end[1] * end[n]) + top[1] * top[n];
    x[1] = top[n] * (p + q + (top[n + 1] - top[0]));
    x[2] = top[n] * top[2 * n + 1];
}

static inline void transform(const struct window *w, size_t k, struct reflection r, size_t size)
{
    const size_t left = k > w->first ? k - 1 : k, bottom = k + 3 < w->last ? k + 3 : w->last;
    reflect(r, find_entry(w, k, left), size, w->n, 1, w->last + 1 - left);
    reflect(r, find_entry(w, w->first, k), size, 1, w->n, bottom + 1 - w->first);
    for (size_t i = 1; i < size && k > w->first; i++)
        *find_entry(w, k + i, left) = 0;
}

/* The window has at least three rows. */
static void take_step(const struct window *w, int step)
{
    double x[3];
    start_bulge(w, step, x);
    for (size_t k = w->first; k + 1 < w->last; k++) {
        transform(w, k, find_reflection(x), 3);
        for (size_t i = 0; i < 3; i++)
            x[i] = k + 1 + i <= w->last ? *find_entry(w, k + 1 + i, k) : 0;
    }
    transform(w, w->last - 1, find_reflection(x), 2);
}

static bool is_deflated(const struct window *w, size_t k)
{
    const double beside = fabs(*find_entry(w, k, k)) + fabs(*find_entry(w, k - 1, k - 1));
    return fabs(*find_entry(w, k, k - 1)) <= 0x1p-53 * beside + 0x1p-60;
}

/* Writes the eigenvalues of a window of one or two rows. */
static void solve_window(const struct window *w, struct split_complex value)
{
    const double *a = find_entry(w, w->first, w->first), last = *find_entry(w, w->last, w->last);
    const double mean = (a[0] + last) / 2, half = (a[0] - last) / 2;
    const double square = w->last > w->first ? half * half + a[1] * a[w->n] : 0;
    const double real = square > 0 ? sqrt(square) : 0, imaginary = square < 0 ? sqrt(-square) : 0;
    value.re[w->first] = mean + real;
    value.re[w->last] = mean - real;
    value.im[w->last] = -imaginary;
    value.im[w->first] = imaginary;
}

bool real_qr_find_eigenvalues(size_t n, double *a, struct split_complex value)
{
    for (size_t j = 0; j + 2 < n; j++)
        reduce_column(n, a, j);
    int step = 0;
    for (size_t end = n; end > 0 && step <= STEPS_MAX;) {
        struct window w = {a, n, end - 1, end - 1};
        while (w.first > 0 && !is_deflated(&w, w.first))
            w.first--;
        if (w.first > 0)
            *find_entry(&w, w.first, w.first - 1) = 0;
        if (w.last >= w.first + 2) {
            take_step(&w, step++);
            continue;
        }
        solve_window(&w, value);
        end = w.first;
        step = 0;
    }
    return step == 0;
}
