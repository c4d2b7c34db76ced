/* Bisection and Newton's method, on functions with known roots. */
#include "common/numeric/root.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static double subtract_square(const void *arg, double x)
{
    return *(const double *)arg - x * x;
}

static void bisection_ends_at_adjacent_doubles(void **state)
{
    (void)state;
    const double square = 2;
    const struct root_bracket wide = {0, DBL_MAX, false};
    const struct root_bracket b = root_bisect(subtract_square, &square, wide, 0);
    assert_true(b.high == nextafter(b.low, 2));
    assert_true(b.low * b.low < 2 && b.high * b.high >= 2);
}

static void bisection_ends_at_the_width(void **state)
{
    (void)state;
    const double square = 2;
    const struct root_bracket b =
        root_bisect(subtract_square, &square, (struct root_bracket){-2, 0, true}, 0.125);
    assert_true(b.low == -1.5 && b.high == -1.375);
}

/* From almost everywhere, a Newton step on this function leaves the bracket. */
static struct root_tangent evaluate_steep(const void *arg, double x)
{
    const double u = 1e6 * (x - *(const double *)arg);
    return (struct root_tangent){u / (1 + fabs(u)), 1e6 / ((1 + fabs(u)) * (1 + fabs(u)))};
}

static void newton_stays_within_the_bracket(void **state)
{
    (void)state;
    const double roots[] = {-0.9, -1e-3, 0.3, 1 - 1e-9};
    for (size_t i = 0; i < sizeof roots / sizeof *roots; i++) {
        double x = root_refine(evaluate_steep, &roots[i], (struct root_bracket){-1, 1, true}, 0, 1);
        assert_true(fabs(x - roots[i]) <= DBL_EPSILON);
    }
}

static void newton_keeps_the_digits_of_a_small_root(void **state)
{
    (void)state;
    const double root = 1e-30;
    double x = root_refine(evaluate_steep, &root, (struct root_bracket){0, 1, true}, 0.5, 0);
    assert_true(fabs(x - root) <= 2 * DBL_EPSILON * root);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(bisection_ends_at_adjacent_doubles),
        cmocka_unit_test(bisection_ends_at_the_width),
        cmocka_unit_test(newton_stays_within_the_bracket),
        cmocka_unit_test(newton_keeps_the_digits_of_a_small_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
