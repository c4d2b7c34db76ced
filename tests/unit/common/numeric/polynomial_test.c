/* Roots and ranges of polynomials that are built from their roots. */
#include "common/numeric/polynomial.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void multiply_out(const double *root, int count, double *c)
{
    c[0] = 1;
    for (int n = 0; n < count; n++) {
        c[n + 1] = 0;
        for (int k = n + 1; k >= 0; k--)
            c[k] = (k > 0 ? c[k - 1] : 0) - root[n] * c[k];
    }
}

static void close_roots_are_separated(void **state)
{
    const double root[] = {0.001, 0.3, 0.300001, 0.5, 0.75, 0.999, -0.2, 1.001};
    double c[9], found[8];
    (void)state;
    multiply_out(root, 8, c);
    assert_int_equal(polynomial_roots(c, 8, found), 6);
    for (int i = 0; i < 6; i++)
        assert_true(fabs(found[i] - root[i]) < 1e-8);
}

/* The search halves [0, 1], so these roots lie on the ends of its intervals. */
static void roots_at_points_of_subdivision(void **state)
{
    (void)state;
    for (int i = 1; i < 500; i++) {
        const double root[] = {0.25, 0.25 + 0.24 * i / 500, 0.5, 0.7 + 1e-4 * i, -0.01 * i};
        double c[6], found[5];
        multiply_out(root, 5, c);
        assert_int_equal(polynomial_roots(c, 5, found), 4);
        for (int j = 0; j < 4; j++)
            assert_true(fabs(found[j] - root[j]) < 1e-10);
    }
}

static void a_zero_at_the_start(void **state)
{
    const double rises[] = {0, 0, 1}, returns[] = {0, -0.25, 1}, arch[] = {0, 1, -2};
    const double falls[] = {0, -1, 0.5}, zero[] = {0, 0, 0}, invalid[] = {NAN, 1, 1};
    double root[2];
    (void)state;
    assert_true(polynomial_roots(rises, 2, root) == 1 && root[0] == 0);
    assert_true(polynomial_roots(returns, 2, root) == 1 && fabs(root[0] - 0.25) < 1e-15);
    assert_int_equal(polynomial_roots(arch, 2, root), 2);
    assert_true(root[0] == 0 && fabs(root[1] - 0.5) < 1e-15);
    assert_int_equal(polynomial_roots(falls, 2, root), 0);
    assert_int_equal(polynomial_roots(zero, 2, root), 0);
    assert_int_equal(polynomial_roots(invalid, 2, root), 0);
}

static void a_restriction_keeps_the_values(void **state)
{
    const double root[] = {0.1, 0.45, 0.8};
    double c[4], part[4];
    (void)state;
    multiply_out(root, 3, c);
    multiply_out(root, 3, part);
    polynomial_restrict(part, 3, 0.6, 0.2);
    for (int i = 0; i <= 20; i++) {
        const double value = polynomial_value(c, 3, 0.6 - 0.02 * i);
        assert_true(fabs(polynomial_value(part, 3, 0.05 * i) - value) < 1e-15);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(close_roots_are_separated),
        cmocka_unit_test(roots_at_points_of_subdivision),
        cmocka_unit_test(a_zero_at_the_start),
        cmocka_unit_test(a_restriction_keeps_the_values),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
