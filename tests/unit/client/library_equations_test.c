/* Jobs with "equations" through libhillsweep: grids, points and trajectories agree, and plans take
 * 32 parameters. */
#include "client/library/hillsweep.h"
#include "common/base/buf.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { ROWS = 6, COLUMNS = 750, POINTS = ROWS * COLUMNS, PARAMETERS = 32 };

/* x = exp(-k (t - s)), y = 1 - x. There are more points than one batch holds. */
static const char decay[] =
    "{\"equations\": [\"x' = -k*x\", \"y' = k*x\"], \"start\": {\"x\": 1, \"y\": 0},"
    " \"t\": [\"s\", 3], \"output\": {\"F\": \"x(3)\"},"
    " \"grid\": {\"s\": [0, 0.5, 1, 1.5, 2, 2.5], \"k\": {\"from\": 0, \"to\": 2, \"count\": "
    "750}}}";

static struct hillsweep_plan *create_plan(const char *job)
{
    struct hillsweep_plan *plan;
    struct hillsweep_error error;
    if (hillsweep_plan_create(job, strlen(job), NULL, &plan, &error) != 0)
        fail_msg("%s: %s; %s", error.path, error.text, error.hint);
    return plan;
}

static void test_the_grid_has_the_bits_of_its_points(void **state)
{
    static double grid[POINTS], points[POINTS], s[POINTS], k[POINTS];
    static float errors[POINTS];
    static uint8_t status[POINTS];
    struct hillsweep_plan *plan = create_plan(decay);
    const struct hillsweep_axis *axes = hillsweep_plan_layout(plan)->axes;
    (void)state;
    assert_int_equal(
        hillsweep_solve(plan, (double *[]){grid}, (float *[]){errors}, status, 1, NULL, NULL, NULL),
        0);
    for (size_t i = 0; i < POINTS; i++) {
        s[i] = axes[0].values[i / COLUMNS];
        k[i] = axes[1].values[i % COLUMNS];
        assert_int_equal(status[i], HILLSWEEP_POINT_DONE);
        assert_true(fabs(grid[i] - exp(-k[i] * (3 - s[i]))) <= (double)errors[i] + 2e-16);
    }
    assert_int_equal(hillsweep_solve_points(plan, POINTS, (const double *[]){s, k},
                                            (double *[]){points}, NULL, status, 2, NULL, NULL,
                                            NULL),
                     0);
    assert_memory_equal(points, grid, sizeof grid);
    hillsweep_plan_destroy(plan);
}

static int stop_at_once(void *arg, size_t done, size_t points)
{
    (void)done, (void)points;
    return ++*(int *)arg > 1;
}

static void test_a_cancelled_plan_stays_usable(void **state)
{
    static const char slow[] =
        "{\"equations\": \"x'' = -sin(x)\", \"start\": {\"x\": \"a\", \"x'\": 0}, \"t\": \"T\","
        " \"grid\": {\"T\": [5e4], \"a\": {\"from\": 1, \"to\": 2, \"count\": 4500}},"
        " \"output\": {\"F\": \"x(T)\"}}";
    static double value[POINTS];
    static uint8_t status[POINTS];
    struct hillsweep_plan *plan = create_plan(slow);
    struct hillsweep_error error;
    int calls = 0;
    (void)state;
    assert_int_equal(
        hillsweep_solve(plan, (double *[]){value}, NULL, status, 1, stop_at_once, &calls, &error),
        -1);
    assert_int_equal(error.code, HILLSWEEP_CANCELLED);
    assert_int_equal(hillsweep_points(plan, 1, (const double *[]){&(double){1}, &(double){1e-6}},
                                      (double *[]){value}, NULL, status, NULL),
                     0);
    assert_true(fabs(value[0] - 1e-6 * cos(1)) < 1e-14);
    hillsweep_plan_destroy(plan);
}

static void check_trajectory(const struct hillsweep_plan *plan, double s, double step, size_t count)
{
    double *t = mem_alloc(3 * count, sizeof *t), *y = t + count, *x = y + count;
    float *error = mem_alloc(2 * count, sizeof *error);
    for (size_t i = 0; i < count; i++)
        t[i] = 1 + step * (double)i;
    assert_int_equal(hillsweep_trajectory(plan, (double[]){s, 2}, count, t, 2, (size_t[]){1, 0},
                                          (double *[]){y, x}, (float *[]){error, error + count},
                                          NULL),
                     0);
    for (size_t i = 0; i < count; i++) {
        double truth = exp(-2 * (t[i] - s));
        assert_true(fabs(x[i] - truth) <= (double)error[count + i] + 1e-15 * truth);
        assert_true(fabs(y[i] - (1 - truth)) <= (double)error[i] + 1e-15 * (1 + truth));
        assert_true((double)error[i] < 1e-7 * (1 + truth));
    }
    mem_free(t);
    mem_free(error);
}

static void test_trajectories_start_at_the_time_of_their_point(void **state)
{
    struct hillsweep_plan *plan = create_plan(decay);
    struct hillsweep_error error;
    double span[2], x[2];
    (void)state;
    assert_string_equal(hillsweep_variable_name(plan, 1), "y");
    assert_null(hillsweep_variable_name(plan, 2));
    assert_int_equal(hillsweep_span(plan, (double[]){0.25, 2}, span, NULL), 0);
    assert_true(span[0] == 0.25 && span[1] == 3);
    check_trajectory(plan, 1, 0.5, 5);
    check_trajectory(plan, 0.25, 0.5, 5); /* the same times, but another initial time */
    check_trajectory(plan, 2, -0.5, 5);
    check_trajectory(plan, 0, 1e-5, 400000);
    assert_int_equal(hillsweep_trajectory(plan, (double[]){1, 2}, 2, (double[]){0, 2}, 1,
                                          (size_t[]){0}, (double *[]){x}, NULL, &error),
                     -1);
    assert_int_equal(error.code, HILLSWEEP_USAGE);
    assert_int_equal(hillsweep_trajectory(plan, (double[]){0, 2}, 1, (double[]){1}, 1,
                                          (size_t[]){2}, (double *[]){x}, NULL, &error),
                     -1);
    assert_string_equal(error.text,
                        "the variable index 2 is out of range; the job has 2 variables");
    hillsweep_plan_destroy(plan);
}

/* The second derivative is the sum of all parameters. */
static void test_plans_take_32_parameters(void **state)
{
    struct buf job = {0};
    double at[PARAMETERS], value;
    const double *coordinates[PARAMETERS];
    uint8_t status;
    (void)state;
    buf_str(&job, "{\"equations\": \"z'' = 0");
    for (int i = 0; i < PARAMETERS; i++)
        buf_printf(&job, "+p%d", i);
    buf_str(&job, "\", \"start\": {\"z\": 0, \"z'\": 0}, \"t\": 2, \"output\": {\"F\": \"z(2)\"}, "
                  "\"grid\": {");
    for (int i = 0; i < PARAMETERS; i++) {
        buf_printf(&job, "%s\"p%d\": [1]", i > 0 ? ", " : "", i);
        at[i] = i;
        coordinates[i] = &at[i];
    }
    buf_str(&job, "}}");
    struct hillsweep_plan *plan = create_plan(buf_text(&job));
    assert_int_equal(
        hillsweep_points(plan, 1, coordinates, (double *[]){&value}, NULL, &status, NULL), 0);
    assert_true(fabs(value - 31 * 32) < 1e-6);
    hillsweep_plan_destroy(plan);
    buf_fini(&job);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_grid_has_the_bits_of_its_points),
        cmocka_unit_test(test_a_cancelled_plan_stays_usable),
        cmocka_unit_test(test_trajectories_start_at_the_time_of_their_point),
        cmocka_unit_test(test_plans_take_32_parameters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
