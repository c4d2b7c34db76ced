/* The terms of the error of a mean, on values whose moments are known exactly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/solver/noise/statistics/tally.h"
#include <math.h>

enum { PATHS = 1024 };

/* The fine values are 3 +- 1. The coarse ones are shifted by `bias`, and their deviations are
 * multiplied by `gain`. */
static struct tally tally_two_values(double bias, double gain)
{
    double fine[PATHS], coarse[PATHS];
    struct tally t = {0};
    for (size_t k = 0; k < PATHS; k++) {
        const double deviation = k % 2 == 0 ? 1 : -1;
        fine[k] = 3 + deviation;
        coarse[k] = 3 + bias + gain * deviation;
    }
    tally_add(&t, fine, coarse, 64);
    tally_add(&t, fine + 64, coarse + 64, PATHS - 64);
    return t;
}

static double find_sampling_error(double deviation)
{
    return 4 * deviation / sqrt(PATHS - 1) + 10.0 / PATHS;
}

static void test_equal_levels_leave_the_sampling_error(void **state)
{
    const struct tally t = tally_two_values(0, 1);
    (void)state;
    assert_true(tally_find_moments(&t).mean == 3);
    assert_true(fabs(tally_find_error(&t, 0.5, 0) - find_sampling_error(1)) < 1e-14);
}

static void test_the_error_includes_the_bias(void **state)
{
    (void)state;
    for (int sign = -1; sign <= 1; sign += 2) {
        const struct tally t = tally_two_values(sign * 0.25, 1);
        assert_true(fabs(tally_find_error(&t, 0.5, 0) - (find_sampling_error(1) + 0.125)) < 1e-14);
        assert_true(fabs(tally_find_error(&t, 1, 0) - (find_sampling_error(1) + 0.25)) < 1e-14);
    }
}

static void test_the_error_includes_the_uncertainty_of_the_bias(void **state)
{
    const struct tally t = tally_two_values(0, 0.5); /* F + (F - C) has the deviation 1.5 */
    (void)state;
    assert_true(fabs(tally_find_error(&t, 1, 0) - find_sampling_error(1.5)) < 1e-14);
}

static void test_equal_values_allow_for_unseen_paths(void **state)
{
    const double zero[64] = {0};
    struct tally t = {0};
    (void)state;
    tally_add(&t, zero, zero, 64);
    assert_true(tally_is_nearly_constant(&t));
    assert_true(tally_find_error(&t, 0.5, 2) == 20.0 / 64);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_equal_levels_leave_the_sampling_error),
        cmocka_unit_test(test_the_error_includes_the_bias),
        cmocka_unit_test(test_the_error_includes_the_uncertainty_of_the_bias),
        cmocka_unit_test(test_equal_values_allow_for_unseen_paths),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
