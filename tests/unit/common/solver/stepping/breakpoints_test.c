/* Which discontinuities of a delay equation are listed, and in which order. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "common/solver/stepping/breakpoints.h"
#include <math.h>

#define SLACK 1e-13

static struct breakpoint pass_next(struct breakpoints *b)
{
    return breakpoints_pass(b, breakpoints_find_next(b)->time, SLACK, SLACK);
}

static void test_each_delay_raises_the_order(void **state)
{
    struct breakpoints b = {0};
    (void)state;
    breakpoints_start(&b, (double[]){2, 0, 2}, 3, 1e-9, 100);
    breakpoints_add_cause(&b, 1, 0, 1);
    for (int order = 1; order <= 8; order++) {
        const struct breakpoint x = pass_next(&b);
        assert_true(x.time == 1 + 2 * order);
        assert_int_equal(x.order, order);
    }
    assert_null(breakpoints_find_next(&b));
    assert_true(b.rough_until == -INFINITY);
    breakpoints_fini(&b);
}

/* With the delays 0.1 and 0.3, the time 0.1 n needs at least n / 3 + n % 3 of them. */
static void test_equal_times_have_the_lowest_order(void **state)
{
    struct breakpoints b = {0};
    (void)state;
    breakpoints_start(&b, (double[]){0.3, 0.1}, 2, 1e-12, 1.25);
    breakpoints_add_cause(&b, 0, 0, 1);
    for (int n = 1; n <= 12; n++) {
        const struct breakpoint x = pass_next(&b);
        assert_true(fabs(x.time - 0.1 * n) < SLACK);
        assert_int_equal(x.order, n / 3 + n % 3);
    }
    assert_null(breakpoints_find_next(&b));
    breakpoints_fini(&b);
}

static void test_many_delays_leave_only_the_jumps(void **state)
{
    enum { DELAYS = 1000 };
    struct breakpoints b = {0};
    double lag[DELAYS];
    (void)state;
    for (size_t j = 0; j < DELAYS; j++)
        lag[j] = sqrt((double)j + 1);
    breakpoints_start(&b, lag, DELAYS, 1e-4, 1000);
    breakpoints_add_cause(&b, 0, 0, 1);
    assert_null(breakpoints_find_next(&b));
    assert_true(b.rough_until == 4 * lag[DELAYS - 1]);

    breakpoints_add_jump(&b, (struct breakpoint){5, 1e-7, 1e-8, .order = 0, .generation = 1});
    assert_int_equal(breakpoints_pass(&b, 4.9, SLACK, 1).order, NO_BREAKPOINT);
    const struct breakpoint x = pass_next(&b);
    assert_true(x.order == 0 && x.time_error == 1e-7 && x.shift == 1e-8);
    breakpoints_fini(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_delay_raises_the_order),
        cmocka_unit_test(test_equal_times_have_the_lowest_order),
        cmocka_unit_test(test_many_delays_leave_only_the_jumps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
