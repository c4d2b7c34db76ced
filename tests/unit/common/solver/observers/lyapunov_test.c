/* The statistical error of `lyapunov` against the long-run exponent, over many initial conditions.
 * The scatter is the root mean square deviation from that exponent.
 * LYAPUNOV_POINTS sets the number of initial conditions, and prints the coverage.
 *
 * With 300 or more, at most 1% may be missed, and the mean error is at most 5 times the scatter.
 * A smaller sample gets an allowance for chance: the scatter of 64 points is uncertain by 9%. */
#include "client/library/hillsweep.h"
#include "common/base/buf.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>

#include <cmocka.h>

/* `system` has the initial conditions as functions of s, which varies from 0 to 1. */
static void check_coverage(const char *system, const char *output, double truth)
{
    const char *wanted = getenv("LYAPUNOV_POINTS");
    const size_t count = wanted != NULL ? strtoul(wanted, NULL, 10) : 64;
    double *value = mem_alloc(count, sizeof *value), squares = 0, stated = 0;
    float *error = mem_alloc(count, sizeof *error);
    uint8_t *status = mem_alloc(count, 1);
    struct buf job = {0};
    struct hillsweep_plan *plan;
    size_t missed = 0;
    buf_printf(&job, "{%s, \"grid\": {\"s\": {\"from\": 0, \"to\": 1, \"count\": %zu}},", system,
               count);
    buf_printf(&job, " \"output\": {\"L\": \"%s\"}}", output);
    assert_int_equal(hillsweep_plan_create(buf_text(&job), job.len, NULL, &plan, NULL), 0);
    assert_int_equal(hillsweep_solve(plan, &value, &error, status, 1, NULL, NULL, NULL), 0);
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(status[i], HILLSWEEP_POINT_DONE);
        missed += !(fabs(value[i] - truth) <= error[i]);
        squares += (value[i] - truth) * (value[i] - truth);
        stated += error[i] / (double)count;
    }
    const double scatter = sqrt(squares / (double)count);
    if (wanted != NULL)
        print_message("%zu of %zu missed; mean error %.3g, scatter %.3g\n", missed, count, stated,
                      scatter);
    const bool is_small_sample = count < 300;
    assert_true(missed <= count / 100 + (is_small_sample ? 1 : 0));
    assert_true(stated <= (is_small_sample ? 6 : 5) * scatter);
    hillsweep_plan_destroy(plan);
    buf_fini(&job);
    mem_free(value);
    mem_free(error);
    mem_free(status);
}

static void the_lorenz_attractor(void **state)
{
    (void)state;
    check_coverage("\"equations\": [\"x' = 10*(y - x)\", \"y' = x*(28 - z) - y\","
                   " \"z' = x*y - 8/3*z\"], \"start\": {\"x\": \"1 + s\", \"y\": 1, \"z\": 20},"
                   " \"t\": 450",
                   "lyapunov(t > 50)", 0.9056);
}

/* The exponent is the mean of 128 runs to t = 300000, with a standard error of 0.00006. */
static void a_chaotic_pendulum(void **state)
{
    (void)state;
    check_coverage("\"equations\": \"x'' = -x'/2 - sin(x) + 1.2*sin(2*t/3)\","
                   " \"start\": {\"x\": \"0.2 + s\", \"x'\": 0}, \"t\": 3200",
                   "lyapunov(t > 200)", 0.1317);
}

/* The logarithm of the growth stays bounded. The end time varies, so that the phase does. */
static void a_limit_cycle(void **state)
{
    (void)state;
    check_coverage("\"equations\": \"x'' = (1 - x^2)*x' - x\","
                   " \"start\": {\"x\": \"0.1 + 3*s\", \"x'\": 0}, \"t\": \"500 + 50*s\"",
                   "lyapunov(t > 50)", 0);
}

/* Neighbouring orbits separate linearly in time, so the estimate tends to 0 only as ln(t)/t. */
static void a_conservative_oscillator(void **state)
{
    (void)state;
    check_coverage("\"equations\": \"x'' = -x^3\", \"start\": {\"x\": \"1 + s\", \"x'\": 0},"
                   " \"t\": 500",
                   "lyapunov", 0);
}

/* All points have the same phase at the ends of the window, and so the same deviation. */
static void an_orbit_that_is_locked_to_its_drive(void **state)
{
    (void)state;
    check_coverage("\"equations\": \"x'' = (1 - x^2)*x'/2 - x + cos(1.05*t)/2\","
                   " \"start\": {\"x\": \"1 + s\", \"x'\": \"s\"}, \"t\": 800",
                   "lyapunov(t > 200)", -0.10277);
}

/* Only a slight curvature distinguishes linear from exponential growth in a late window. */
static void a_torus_after_a_transient(void **state)
{
    (void)state;
    check_coverage("\"equations\": [\"x'' = -x - 2*x*y\", \"y'' = -y - x^2 + y^2\"], \"t\": 1000,"
                   " \"start\": {\"x\": 0, \"x'\": \"0.2 + s/10\", \"y\": 0.1, \"y'\": 0}",
                   "lyapunov(t > 300)", 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_lorenz_attractor),
        cmocka_unit_test(a_chaotic_pendulum),
        cmocka_unit_test(a_limit_cycle),
        cmocka_unit_test(a_conservative_oscillator),
        cmocka_unit_test(an_orbit_that_is_locked_to_its_drive),
        cmocka_unit_test(a_torus_after_a_transient),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
