/* Outputs that are not smooth functions of an uncertain solution. The true values of the
 * chaotic cases are from Taylor series in quadruple precision. */
#include "client/library/hillsweep.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

struct result {
    double value[4];
    float error[4];
    uint8_t status[4];
};

/* The job has one output, and as many points as there are true values. */
static struct result expect_covered(const char *job, const double *truth, size_t count)
{
    struct hillsweep_plan *plan;
    struct result r, bare;
    assert_int_equal(hillsweep_plan_create(job, strlen(job), NULL, &plan, NULL), 0);
    assert_int_equal(hillsweep_plan_layout(plan)->points, count);
    assert_int_equal(hillsweep_solve(plan, (double *[]){r.value}, (float *[]){r.error}, r.status, 1,
                                     NULL, NULL, NULL),
                     0);
    assert_int_equal(
        hillsweep_solve(plan, (double *[]){bare.value}, NULL, bare.status, 1, NULL, NULL, NULL), 0);
    hillsweep_plan_destroy(plan);
    assert_memory_equal(r.status, bare.status, count);
    for (size_t i = 0; i < count; i++) {
        if (!(fabs(r.value[i] - truth[i]) <= r.error[i]))
            fail_msg("point %zu: %.17g +- %g, not %.17g", i, r.value[i], r.error[i], truth[i]);
        assert_true(isfinite(r.error[i]) || r.status[i] == HILLSWEEP_POINT_LIMITED);
    }
    return r;
}

static void a_jump_is_covered(void **state)
{
    (void)state;
    expect_covered(
        "{\"equations\": \"z'' = -0.25*z' + z - z^3 + F*cos(t)\", \"start\": {\"z\": 1, \"z'\": 0},"
        " \"t\": 400, \"grid\": {\"F\": [0.39, 0.395, 0.4, 0.405]},"
        " \"output\": {\"x\": \"sign(z(400))\"}}",
        (double[]){-1, 1, -1, 1}, 4);
    const struct result r = expect_covered("{\"equations\": \"z'' = -k*z\", \"start\": {\"z\": 1, "
                                           "\"z'\": 0}, \"t\": 10, \"grid\": {\"k\": [1, 2]},"
                                           " \"output\": {\"x\": \"where(z(2*pi)^2 < 1, 5, 7)\"}}",
                                           (double[]){5, 5}, 2);
    assert_true(r.error[0] >= 2 && r.error[1] == 0);
}

static void a_pole_makes_the_error_infinite(void **state)
{
    (void)state;
    struct result r = expect_covered(
        "{\"equations\": \"z'' = k^2*z\", \"start\": {\"z\": 1, \"z'\": \"-k\"}, \"t\": 40,"
        " \"grid\": {\"k\": [0.25, 1, 2]}, \"output\": {\"x\": \"lnabs(z(40))\"}}",
        (double[]){-10, -40, -80}, 3);
    assert_true(r.error[0] < 1e-3);
    r = expect_covered("{\"equations\": \"z'' = -k*z\", \"start\": {\"z\": 1, \"z'\": 0}, \"t\": "
                       "10, \"grid\": {\"k\": [1, 4]},"
                       " \"output\": {\"x\": \"1/z(pi/2)\"}}",
                       (double[]){1.633123935319537e16, -1}, 2);
    assert_true(isinf(r.error[0]) && r.error[1] < 1e-8);
}

static void a_long_undecided_zone_leaves_the_count_open(void **state)
{
    (void)state;
    expect_covered(
        "{\"equations\": \"z'' = -sin(z)\", \"start\": {\"z\": 3.1415, \"z'\": 0}, \"t\": 200,"
        " \"output\": {\"x\": \"count(z = 0)\"}}",
        (double[]){9}, 1);
    /* The amplitude decays below the error, but the zeros go on at intervals of pi. */
    expect_covered("{\"equations\": \"z'' = -2*z' - 2*(z - 1)\", \"start\": {\"z\": 2, \"z'\": "
                   "-1}, \"t\": 100,"
                   " \"output\": {\"x\": \"count(z = 1)\"}}",
                   (double[]){32}, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_jump_is_covered),
        cmocka_unit_test(a_pole_makes_the_error_infinite),
        cmocka_unit_test(a_long_undecided_zone_leaves_the_count_open),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
