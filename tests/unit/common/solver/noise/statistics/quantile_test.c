/* The error of a quantile, on evenly spaced values whose order statistics are known exactly. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/solver/noise/statistics/quantile.h"
#include <math.h>

enum { PATHS = 1024 };

/* The fine values are a permutation of 1 to PATHS. The coarse ones are shifted by `bias`. */
static struct quantile estimate_quantile(double p, double bias, double share)
{
    double fine[PATHS], coarse[PATHS], scratch[PATHS];
    for (size_t k = 0; k < PATHS; k++) {
        fine[k] = (double)(k * 389 % PATHS + 1);
        coarse[k] = fine[k] + bias;
    }
    return quantile_estimate(fine, coarse, PATHS, p, share, scratch);
}

/* The rank of the median has a standard deviation of 16, and the interval spans five of them. */
static void test_equal_levels_leave_the_sampling_error(void **state)
{
    (void)state;
    const struct quantile q = estimate_quantile(0.5, 0, 1);
    assert_true(q.value == 512);
    assert_true(fabs(q.error - 80) <= 1);
}

static void test_the_error_includes_a_share_of_the_bias(void **state)
{
    (void)state;
    for (int sign = -1; sign <= 1; sign += 2) {
        const struct quantile q = estimate_quantile(0.5, sign * 300, 0.5);
        assert_true(q.value == 512);
        assert_true(fabs(q.error - (80 + 150)) <= 1);
        assert_true(q.moments.difference == -sign * 300);
    }
}

static void test_too_few_paths_beyond_it_give_an_infinite_error(void **state)
{
    (void)state;
    assert_true(isinf(estimate_quantile(0.999, 0, 1).error));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_equal_levels_leave_the_sampling_error),
        cmocka_unit_test(test_the_error_includes_a_share_of_the_bias),
        cmocka_unit_test(test_too_few_paths_beyond_it_give_an_infinite_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
