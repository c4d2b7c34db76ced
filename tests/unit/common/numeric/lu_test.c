/* common/numeric/lu: solutions of random systems, and singular matrices. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/numeric/lu.h"

#include "common/model/analysis/fingerprint.h"
#include <cmocka.h>
#include <math.h>

enum { N = 12 };

static double draw(uint64_t seed, uint64_t index)
{
    return (double)(fingerprint_mix(seed, index) % 2001) / 1000 - 1;
}

static void solutions_are_recovered(void **state)
{
    (void)state;
    for (size_t n = 1; n <= N; n++) {
        double a[N * N], re[N * N], im[N * N], b[N] = {0}, b_re[N] = {0}, b_im[N] = {0};
        size_t pivot[N];
        for (size_t k = 0; k < n * n; k++) {
            const double x = (double)(k % n) + 1;
            a[k] = re[k] = k == 0 && n > 1 ? 0 : draw(n, k); /* the first row must be exchanged */
            im[k] = k == 0 ? 0 : draw(n + N, k);
            b[k / n] += a[k] * x;
            b_re[k / n] += re[k] * x + im[k];
            b_im[k / n] += im[k] * x - re[k];
        }
        assert_true(lu_factor(n, a, pivot));
        lu_solve(n, a, pivot, b);
        assert_true(lu_factor_complex(n, re, im, pivot));
        lu_solve_complex(n, re, im, pivot, b_re, b_im);
        for (size_t i = 0; i < n; i++) {
            const double x = (double)i + 1;
            assert_true(fabs(b[i] - x) + fabs(b_re[i] - x) + fabs(b_im[i] + 1) < 1e-11);
        }
    }
}

static void singular_matrices_are_reported(void **state)
{
    (void)state;
    size_t pivot[2];
    assert_false(lu_factor(2, (double[]){1, 2, 2, 4}, pivot));
    assert_false(lu_factor(2, (double[]){1, NAN, 2, 4}, pivot));
    assert_false(lu_factor_complex(2, (double[]){1, 0, 0, -1}, (double[]){0, 1, 1, 0}, pivot));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(solutions_are_recovered),
                                       cmocka_unit_test(singular_matrices_are_reported)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
