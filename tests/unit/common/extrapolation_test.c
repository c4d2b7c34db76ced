/* Trials whose progress is a known function of their time. */
#include "common/sweep/extrapolation.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static double predict_seconds(double (*find_fraction)(double seconds))
{
    struct extrapolation e = {0};
    for (int ms = 0; ms < 3000; ms++)
        if (extrapolation_note(&e, 1e6 * ms, find_fraction(1e-3 * ms)))
            break;
    return 1e-9 * extrapolation_predict_ns(&e);
}

static double advance_after_a_setup(double seconds)
{
    return fmax(seconds - 1, 0) / 100;
}

static double finish_half_at_once(double seconds)
{
    return fmin(10 * seconds, 0.5) + seconds / 100;
}

static double speed_up_once(double seconds)
{
    return fmax(seconds / 1000, (seconds - 0.3) / 100);
}

static double accelerate(double seconds)
{
    return 1e-12 * exp(5 * seconds);
}

static double stall(double seconds)
{
    return fmin(seconds, 0.1);
}

static void the_beginning_does_not_bias_the_rate(void **state)
{
    (void)state;
    assert_true(fabs(predict_seconds(advance_after_a_setup) - 101) < 1e-6);
    assert_true(fabs(predict_seconds(finish_half_at_once) - 50) < 1e-6);
    assert_true(fabs(predict_seconds(speed_up_once) - 100) < 20);
}

static void an_unsteady_rate_predicts_nothing(void **state)
{
    (void)state;
    assert_true(predict_seconds(accelerate) == 0);
    assert_true(predict_seconds(stall) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_beginning_does_not_bias_the_rate),
        cmocka_unit_test(an_unsteady_rate_predicts_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
