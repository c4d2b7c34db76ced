/* Outputs without a time: series, which are the same numbers as outputs at each of the times. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/solver_job.h"

enum { SIDE = 20, TIMES = 4, POINTS = SIDE * SIDE };

struct kind {
    const char *name;
    enum hill_method method;
    double a;
};

static const struct kind kinds[] = {
    {.name = "points", .method = HILL_AUTO, .a = 7},
    {.name = "phases", .method = HILL_PHASE, .a = 1e6},
};

static void init(struct solver_job *j, const struct kind *kind)
{
    job_init(j, 0, 4, SIDE, kind->a / 2, kind->a, SIDE);
    free(j->times);
    j->times = linspace(0, 10, TIMES);
    j->spec.times = j->times;
    j->spec.time_count = TIMES;
    j->spec.method = kind->method;
}

static void check_near(double x, double y, double apart)
{
    if (!(fabs(x - y) <= apart))
        fail_msg("%.17g and %.17g are %.3g apart, not %.3g", x, y, fabs(x - y), apart);
}

static void test_the_bytes_of_single_times(void **state)
{
    (void)state;
    char text[2][TIMES][64];
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct solver_job series, single;
        init(&series, &kinds[i]);
        init(&single, &kinds[i]);
        series.outputs[0].text = "z";
        series.outputs[1] = (struct output_text){"E", "t*z'^2 + a*z^2"};
        series.spec.output_count = 2;
        single.spec.output_count = 2 * TIMES;
        for (size_t t = 0; t < TIMES; t++) {
            snprintf(text[0][t], sizeof *text[0], "z(t[%zu])", t);
            snprintf(text[1][t], sizeof *text[1], "t[%zu]*z'(t[%zu])^2 + a*z(t[%zu])^2", t, t, t);
            single.outputs[t] = (struct output_text){"z", text[0][t]};
            single.outputs[TIMES + t] = (struct output_text){"E", text[1][t]};
        }
        job_run(&series);
        job_run(&single);
        for (size_t k = 0; k < 2 * TIMES; k++)
            for (size_t n = 0; n < POINTS; n++) {
                size_t at = n * TIMES + k % TIMES;
                double value = series.field[k / TIMES][at];
                if (value != single.field[k][n])
                    fail_msg("%s: %s of point %zu is %.17g, not %.17g", kinds[i].name,
                             single.outputs[k].text, n, value, single.field[k][n]);
                /* a constant time is folded, which may round otherwise */
                double error = (double)single.error[k][n];
                check_near((double)series.error[k / TIMES][at], error, k < TIMES ? 0 : error / 1e3);
            }
        assert_memory_equal(series.status, single.status, POINTS);
        job_fini(&series);
        job_fini(&single);
    }
}

struct reports {
    size_t last, calls;
};

static int note(void *arg, size_t points_done)
{
    struct reports *p = arg;
    assert_true(points_done >= p->last && points_done <= POINTS);
    p->last = points_done;
    p->calls++;
    return 0;
}

static void test_a_long_series_reports_progress(void **state)
{
    (void)state;
    static const size_t at[] = {0, 49, 50, 157, 200};
    static const char *const text[] = {"z(t[0])", "z(t[49])", "z(t[50])", "z(t[157])", "z(t[200])"};
    struct solver_job series, single;
    struct reports progress = {0, 0};
    const struct block all = {0, SIDE, 0, SIDE};
    job_init(&series, 0, 4, SIDE, -2, 7, SIDE);
    job_init(&single, 0, 4, SIDE, -2, 7, SIDE);
    series.outputs[0].text = "z";
    series.outputs[1] = (struct output_text){"F", "z(t[157])"};
    series.spec.output_count = 2;
    single.spec.output_count = 5;
    for (size_t k = 0; k < 5; k++)
        single.outputs[k] = (struct output_text){"F", text[k]};
    job_create(&series);
    struct solver *s = solver_create(series.sweep, isa_default());
    assert_int_equal(
        solver_block(s, &all, series.field, series.error, series.status, note, &progress), 0);
    assert_true(progress.calls > 0);
    solver_destroy(s);
    job_run(&single);
    for (size_t n = 0; n < POINTS; n++) {
        for (size_t k = 0; k < 5; k++)
            check_near(series.field[0][n * 201 + at[k]], single.field[k][n],
                       (double)series.error[0][n * 201 + at[k]] + (double)single.error[k][n]);
        check_near(series.field[1][n], single.field[3][n],
                   (double)series.error[1][n] + (double)single.error[3][n]);
        assert_int_equal(series.status[n], POINT_DONE);
    }
    job_fini(&series);
    job_fini(&single);
}

static void test_a_drive_repeats_itself(void **state)
{
    (void)state;
    struct solver_job j;
    init(&j, &kinds[0]);
    j.spec.w = "(mod(t, 1) - 0.5)^2";
    j.spec.period = 1;
    j.outputs[0].text = "t*w";
    j.outputs[1] = (struct output_text){"x", "q*w + max(z) - max(z)"};
    j.spec.output_count = 2;
    job_run(&j);
    for (size_t n = 0; n < POINTS; n++)
        for (size_t k = 0; k < TIMES; k++) {
            double t = j.times[k], phase = fmod(t, 1) - 0.5;
            check_near(j.field[0][n * TIMES + k], t * phase * phase,
                       (double)j.error[0][n * TIMES + k]);
            check_near(j.field[1][n * TIMES + k], j.q[n / SIDE] * phase * phase,
                       (double)j.error[1][n * TIMES + k]);
        }
    job_fini(&j);
}

static void test_a_late_time_may_fail(void **state)
{
    (void)state;
    struct solver_job j;
    job_init(&j, 0, 4, SIDE, -2, 7, SIDE);
    j.outputs[0].text = "sqrt(9 - t)*z";
    job_run(&j);
    for (size_t n = 0; n < POINTS; n++) {
        assert_int_equal(j.status[n], POINT_FAILED);
        assert_true(isfinite(j.field[0][n * 201 + 180]) && isnan(j.field[0][n * 201 + 181]));
    }
    job_fini(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_bytes_of_single_times),
        cmocka_unit_test(test_a_long_series_reports_progress),
        cmocka_unit_test(test_a_drive_repeats_itself),
        cmocka_unit_test(test_a_late_time_may_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
