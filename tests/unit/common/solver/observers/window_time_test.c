/* A time within a step is rounded like the step's ends, which may be much larger than the time. */
#include "tests/unit/common/model/solve.h"

static void a_window_that_begins_near_zero(void **state)
{
    (void)state;
    for (int i = 1; i <= 8; i++) {
        const double begin = 1e-3 / i;
        const struct solution s =
            solve("x' = 1; start x: 1; from: -3; to: 3; out: first(x > 0, t > a)", begin, 0);
        assert_true(fabs(s.value[0] - begin) <= s.error[0]);
        assert_true(s.error[0] < 1e-14);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_window_that_begins_near_zero)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
