/* common/numeric/eigen: the discs contain the known eigenvalues, and are small where they can be.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/numeric/eigen.h"

#include "common/model/analysis/fingerprint.h"
#include <cmocka.h>
#include <complex.h>
#include <math.h>

enum { N = 32 };

struct example {
    size_t n;
    long double complex a[N][N], eigenvalue[N];
    uint64_t seed;
};

static double draw(struct example *x)
{
    x->seed = fingerprint_mix(x->seed, 0);
    return (double)(x->seed >> 11) * 0x1p-52 - 1;
}

/* Applies random similarity transformations to a triangular matrix. */
static void disguise(struct example *x, bool is_complex, double unit)
{
    const size_t n = x->n;
    for (size_t i = 0; i < n; i++)
        x->eigenvalue[i] = x->a[i][i];
    for (size_t step = 0; n > 1 && step < 3 * n; step++) {
        const size_t i = step % n, j = (i + 1 + x->seed % (n - 1)) % n;
        long double complex factor = 0.6 * draw(x);
        factor += is_complex ? 0.4 * draw(x) * I : 0;
        for (size_t k = 0; k < n; k++)
            x->a[i][k] += factor * x->a[j][k];
        for (size_t k = 0; k < n; k++)
            x->a[k][j] -= factor * x->a[k][i];
    }
    for (size_t k = 1; k < n; k++) {
        x->a[0][k] *= unit;
        x->a[k][0] /= unit;
    }
}

/* Perturbs the entries by relative errors, and returns the largest radius. */
static double check_discs(struct example *x, bool is_complex, double relative)
{
    static double re[N * N], im[N * N], error[N * N];
    const size_t n = x->n;
    for (size_t k = 0; k < n * n; k++) {
        const long double complex entry = x->a[k / n][k % n];
        error[k] = (relative + 0x1p-52) * (double)cabsl(entry);
        re[k] = (double)(creall(entry) + relative * cabsl(entry) * (draw(x) > 0 ? 1 : -1));
        im[k] = (double)cimagl(entry);
    }
    struct disc disc[N];
    struct eigen *e = eigen_create(n);
    eigen_enclose(e, &(struct uncertain_matrix){n, re, is_complex ? im : NULL, error}, disc);
    eigen_destroy(e);
    double largest = 0;
    for (size_t i = 0; i < n; i++) {
        bool is_covered = false, covers = false;
        for (size_t j = 0; j < n; j++) {
            is_covered |= cabsl(x->eigenvalue[i] - disc[j].re - disc[j].im * I) <= disc[j].radius;
            covers |= cabsl(x->eigenvalue[j] - disc[i].re - disc[i].im * I) <= disc[i].radius;
        }
        assert_true(is_covered && covers);
        largest = fmax(largest, disc[i].radius);
    }
    return largest;
}

static void distinct_eigenvalues_keep_their_digits_in_any_units(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 2 * N; seed++) {
        static struct example x;
        x = (struct example){.n = seed / 2 + 1, .seed = seed};
        const bool is_complex = seed % 2;
        const double scale = seed % 5 == 0 ? 1e200 : seed % 5 == 1 ? 1e-200 : 1;
        for (size_t i = 0; i < x.n; i++)
            x.a[i][i] = scale * (draw(&x) + (is_complex ? draw(&x) * I : 0));
        disguise(&x, is_complex, seed % 3 == 0 ? 1e9 : 1);
        assert_true(check_discs(&x, is_complex, 0) < 1e-10 * scale);
        assert_true(check_discs(&x, is_complex, 1e-9) < 1e-4 * scale);
    }
}

static void multiple_eigenvalues_are_enclosed(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 400; seed++) {
        static struct example x;
        x = (struct example){.n = 4 + seed % 5, .seed = seed};
        const size_t block = 1 + seed % 4; /* the size of a Jordan block */
        for (size_t i = 0; i < x.n; i++) {
            x.a[i][i] = i < 4 ? 1 : draw(&x) / 2;
            x.a[i][i + 1] = i + 1 < block;
        }
        if (seed % 3 > 0)
            disguise(&x, seed % 3 == 2, 1);
        for (size_t i = 0; seed % 3 == 0 && i < x.n; i++)
            x.eigenvalue[i] = x.a[i][i];
        const double limit[] = {1e-11, 1e-4, 1e-2, 0.1};
        assert_true(check_discs(&x, seed % 3 == 2, 1e-15) < limit[block - 1]);
    }
}

static void cyclic_zero_and_infinite_matrices_are_handled(void **state)
{
    (void)state;
    static struct example x = {.n = 6};
    assert_true(check_discs(&x, false, 0) == 0);
    for (size_t i = 0; i < x.n; i++) {
        x.a[(i + 1) % x.n][i] = 1;
        x.eigenvalue[i] = cexpl(2 * acosl(-1) * I * (long double)i / (long double)x.n);
    }
    assert_true(check_discs(&x, false, 0) < 1e-13);

    struct disc disc;
    struct eigen *e = eigen_create(1);
    eigen_enclose(e, &(struct uncertain_matrix){1, &(double){1}, NULL, &(double){INFINITY}}, &disc);
    eigen_destroy(e);
    assert_true(isinf(disc.radius));
}

/* The estimates and the centres of the discs agree, one for one. */
static void check_estimates(size_t n, const double *a, double tolerance)
{
    static const double zeros[N * N];
    const struct uncertain_matrix matrix = {n, a, NULL, zeros};
    struct disc estimate[N], disc[N];
    struct eigen *e = eigen_create(n);
    assert_true(eigen_estimate(e, &matrix, estimate));
    eigen_enclose(e, &matrix, disc);
    eigen_destroy(e);
    for (size_t i = 0; i < n; i++) {
        size_t j = 0;
        while (j < n && !(hypot(estimate[j].re - disc[i].re, estimate[j].im - disc[i].im) <=
                          tolerance + 10 * disc[i].radius))
            j++;
        assert_true(j < n);
        estimate[j].re = NAN;
    }
}

static void estimates_of_real_matrices_are_accurate(void **state)
{
    (void)state;
    static double a[N * N];
    static struct example x = {.seed = 5};
    for (size_t n = 1; n <= N; n++) {
        for (int sparsity = 0; sparsity < 3; sparsity++) {
            for (size_t k = 0; k < n * n; k++)
                a[k] = k % (n + 1) == 0 || draw(&x) > 0.9 * sparsity - 1 ? draw(&x) : 0;
            check_estimates(n, a, 1e-10);
        }
        for (size_t k = 0; k < n * n; k++) /* the usual shifts make no progress on a cycle */
            a[k] = k / n == (k + 1) % n;
        check_estimates(n, a, 1e-10);
    }
    struct disc disc;
    struct eigen *e = eigen_create(1);
    const struct uncertain_matrix undefined = {1, &(double){NAN}, NULL, &(double){0}};
    assert_false(eigen_estimate(e, &undefined, &disc));
    eigen_destroy(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(distinct_eigenvalues_keep_their_digits_in_any_units),
        cmocka_unit_test(multiple_eigenvalues_are_enclosed),
        cmocka_unit_test(estimates_of_real_matrices_are_accurate),
        cmocka_unit_test(cyclic_zero_and_infinite_matrices_are_handled)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
