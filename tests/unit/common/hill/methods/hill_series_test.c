/* Time series and long spans in the Hill methods. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/arena.h"
#include "tests/unit/setting.h"
#include "tests/unit/solver_job.h"

enum { ROWS = 3, COLUMNS = 37, POINTS = ROWS * COLUMNS, TIMES = 201, SAMPLES = 3 };

struct kind {
    const char *function[2]; /* the series; z and z' by default */
    const char *value[2];    /* their values at t[%zu], unless they are z and z' */
    const char *damping, *start, *velocity, *scalar;
    const char *u, *v;
    double a[2], end, tolerance;
    size_t knots;
    enum hill_method method;
};

static const struct kind kinds[] = {
    {.a = {-2, 7}, .end = 10},
    {.a = {-2, 7}, .end = 10, .tolerance = 1e-13, .start = "a*q"},
    {.a = {-2, 7}, .end = 0.5, .tolerance = 1e-14, .damping = "1 + sin(3*t)"},
    {.a = {-2, 7}, .end = 2, .tolerance = 1e-14, .damping = "sin(40*t)"},
    {.a = {0, 400}, .end = 100, .tolerance = 1e-5, .u = "0.01*t"}, /* q = 0 is not exact */
    {.a = {1, 7}, .end = 10, .knots = 300},
    {.a = {1, 7}, .end = 10, .damping = "0.3", .scalar = "z(2.5)"},
    {.a = {-900, 7},
     .end = 40,
     .function = {"log(abs(z))", "z"},
     .value = {"lnabs(z(t[%zu]))", "z(t[%zu])"}},
    {.a = {-900, 7},
     .end = 40,
     .velocity = "i",
     .function = {"re(z)", "im(z)"},
     .value = {"re(z(t[%zu]))", "im(z(t[%zu]))"}},
    {.a = {900, 1000}, .end = 20, .damping = "40", .start = "1e100"},
    {.a = {-2, 7},
     .end = 10,
     .velocity = "i",
     .function = {"re(z)", "im(z')"},
     .value = {"re(z(t[%zu]))", "im(z'(t[%zu]))"}},
    {.a = {1, 7}, .end = 10, .u = "abs(t - 4)", .v = "2 + sin(t)", .tolerance = 1e-13},
    {.a = {-2, 7}, .end = 10, .scalar = "max(abs(z))"},
    {.a = {1e6, 1e8}, .end = 10, .method = HILL_PHASE},
    {.a = {-1e4, 1e4},
     .end = 10,
     .function = {"log(abs(z))", "z'"},
     .value = {"lnabs(z(t[%zu]))", "z'(t[%zu])"},
     .method = HILL_PHASE},
    {.a = {-1e4, 1e4},
     .end = 10,
     .function = {"log(abs(z))", "z'"},
     .value = {"lnabs(z(t[%zu]))", "z'(t[%zu])"}},
};

static void set_times(struct solver_job *j, double end, size_t count)
{
    free(j->times);
    j->spec.times = j->times = linspace(0, end, count);
    j->spec.time_count = count;
}

static void init(struct solver_job *j, const struct kind *kind)
{
    job_init(j, 0, 4, ROWS, kind->a[0], kind->a[1], COLUMNS);
    set_times(j, kind->end, TIMES);
    j->spec.damping = kind->damping;
    j->spec.method = kind->method;
    j->spec.u = kind->u;
    j->spec.v = kind->v;
    j->spec.z_start[0] = kind->start != NULL ? kind->start : "1";
    j->spec.z_start[1] = kind->velocity != NULL ? kind->velocity : "0";
    j->spec.tolerance = kind->tolerance > 0 ? kind->tolerance : 1e-9;
    j->outputs[0] = (struct output_text){"x", kind->function[0] != NULL ? kind->function[0] : "z"};
    j->outputs[1] = (struct output_text){"y", kind->function[1] != NULL ? kind->function[1] : "z'"};
    j->outputs[2] = (struct output_text){"F", kind->scalar};
    j->spec.output_count = kind->scalar != NULL ? 3 : 2;
    if (kind->knots > 0)
        job_tabulate(j, INTERPOLATION_LINEAR, kind->knots, kind->end);
}

/* Returns the logarithm of the ratio of the stated errors, or 0 if there is none. */
static double compare_values(const struct solver_job *series, size_t k, size_t at,
                             const struct solver_job *exact, size_t column, size_t point)
{
    double x = series->field[k][at], y = exact->field[column][point];
    double error = (double)series->error[k][at], other = (double)exact->error[column][point];
    if (x != y && !(fabs(x - y) <= error + other))
        fail_msg("%s of point %zu: %.17g +- %.3g in the series, but %.17g +- %.3g alone",
                 exact->outputs[column].text, point, x, error, y, other);
    return isnormal(error) && isnormal(other) ? log(error / other) : 0;
}

/* Returns the geometric mean of the series' errors over those of single times. */
static double compare_with_single_times(const struct solver_job *series, const struct kind *kind)
{
    static const size_t time[SAMPLES] = {3, 102, TIMES - 1};
    const size_t times = series->spec.time_count;
    char text[2 * SAMPLES][32];
    struct solver_job single;
    double sum = 0;
    init(&single, kind);
    for (size_t i = 0; i < 2 * (size_t)SAMPLES; i++) {
        const char *usual = i % 2 == 0 ? "z(t[%zu])" : "z'(t[%zu])";
        snprintf(text[i], sizeof *text, kind->value[0] != NULL ? kind->value[i % 2] : usual,
                 time[i / 2]);
        single.outputs[i] = (struct output_text){"F", text[i]};
    }
    single.outputs[2 * (size_t)SAMPLES] = (struct output_text){"F", kind->scalar};
    single.spec.output_count = 2 * SAMPLES + (kind->scalar != NULL);
    job_run(&single);
    for (size_t n = 0; n < POINTS; n++) {
        for (size_t i = 0; i < 2 * (size_t)SAMPLES; i++)
            sum += compare_values(series, i % 2, n * times + time[i / 2], &single, i, n);
        if (kind->scalar != NULL)
            compare_values(series, 2, n, &single, 2 * (size_t)SAMPLES, n);
    }
    job_fini(&single);
    return exp(sum / (2 * SAMPLES * POINTS));
}

static void test_series_agree_with_single_times(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct solver_job series;
        struct kind precise = kinds[i];
        precise.tolerance = 1e-14;
        precise.knots = 0;
        init(&series, &kinds[i]);
        job_run(&series);
        compare_with_single_times(&series, &precise);
        double ratio = compare_with_single_times(&series, &kinds[i]);
        if (!(ratio < 5))
            fail_msg("kind %zu: the errors are %.3g times those of single times", i, ratio);
        job_fini(&series);
    }
}

/* Solves two scattered points with other neighbours, and the narrowest vectors. */
static void check_scattered_points(const struct solver_job *j, size_t first, size_t second)
{
    const size_t point[] = {first, second};
    const double q[] = {j->q[first / COLUMNS], j->q[second / COLUMNS]};
    const double a[] = {j->a[first % COLUMNS], j->a[second % COLUMNS]};
    const size_t times = j->spec.time_count;
    static double value[3][2 * TIMES];
    static float error[3][2 * TIMES];
    uint8_t status[2];
    struct solver *s = solver_create(j->sweep, ISA_PORTABLE);
    solver_points(s, 2, q, a, (double *[]){value[0], value[1], value[2]},
                  (float *[]){error[0], error[1], error[2]}, status, NULL, NULL);
    solver_destroy(s);
    for (size_t i = 0; i < 4; i++) {
        size_t k = i / 2, own = i % 2 * times, grid = point[i % 2] * times;
        assert_memory_equal(value[k] + own, j->field[k] + grid, times * sizeof(double));
        assert_memory_equal(error[k] + own, j->error[k] + grid, times * sizeof(float));
        assert_int_equal(status[i % 2], j->status[point[i % 2]]);
    }
}

static void test_values_depend_on_the_point_alone(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        struct solver_job j;
        init(&j, &kinds[i]);
        if (spec_suits_slice(&j.spec)) {
            job_run(&j);
            check_scattered_points(&j, POINTS - 1, 0);
            check_scattered_points(&j, COLUMNS + 30, COLUMNS + 2);
        }
        job_fini(&j);
    }
}

/* z = exp(-t) is the decaying solution of z'' = z, so rounding errors grow as exp(t). */
static void test_an_ill_conditioned_series_is_limited(void **state)
{
    (void)state;
    for (int end = 8; end <= 24; end += 16) {
        struct solver_job j;
        job_init(&j, 0, 0, 1, -1, -1, 1);
        set_times(&j, end, TIMES);
        j.spec.z_start[1] = "-1";
        j.outputs[0].text = "z";
        job_run(&j);
        for (size_t k = 0; k < TIMES; k++)
            assert_true(fabsl(j.field[0][k] - expl(-j.times[k])) <= j.error[0][k]);
        assert_int_equal(j.status[0], end == 8 ? POINT_DONE : POINT_LIMITED);
        job_fini(&j);
    }
}

static int run_job(void *job, struct err *err)
{
    (void)err;
    job_run(job);
    return 0;
}

/* Errors accumulate with the steps, of which there are far fewer than output times. */
static void test_a_long_series_has_few_steps(void **state)
{
    (void)state;
    constexpr size_t count = 20'000;
    struct solver_job j;
    struct arena arena = {0};
    job_init(&j, 0, 0, 1, 1, 4, 2);
    set_times(&j, 100, count);
    j.spec.w = "0";
    j.outputs[0].text = "z";
    assert_int_equal(arena_run(&arena, run_job, &j, NULL), 0);
    assert_in_range(arena.peak_bytes / count, 1, 2500);
    arena_release(&arena);
    const struct parts *parts = levels_parts(j.sweep->levels, LEVEL_COARSE);
    size_t steps = 0;
    for (size_t n = 0; n < parts->count; n++)
        steps += !parts->part[n].is_sample;
    assert_in_range(steps, 200, 210);
    for (size_t k = 0; k < count; k++) {
        const double error = (double)j.error[0][count + k];
        assert_true(fabsl(j.field[0][count + k] - cosl(2.0L * j.times[k])) <= error);
        assert_true(error < 1e-11);
    }
    job_fini(&j);
}

/* The errors at a = q = 0 grow with the square of the time, and need the fine level. */
static void test_a_long_span_takes_little_memory(void **state)
{
    (void)state;
    enum { COUNT = FEWER(1000, 100), END = 8000 };
    struct solver_job j;
    struct arena arena = {0};
    job_init(&j, 0, 4, 2, 0, 7, COUNT);
    set_times(&j, END, 2);
    j.spec.w = "cos(3*t + 1e-6*t^2)";
    j.outputs[0].text = "z(8000)";
    assert_int_equal(arena_run(&arena, run_job, &j, NULL), 0);
    assert_true(j.error[0][0] < 1e-6F);
    assert_in_range(arena.peak_bytes, 1, 64 << 20);
    arena_release(&arena);
    for (size_t n = 0; n < COUNT; n++)
        assert_true(fabsl(j.field[0][n] - cosl(sqrtl(j.a[n]) * END)) <= j.error[0][n]);
    job_fini(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_series_agree_with_single_times),
        cmocka_unit_test(test_values_depend_on_the_point_alone),
        cmocka_unit_test(test_an_ill_conditioned_series_is_limited),
        cmocka_unit_test(test_a_long_series_has_few_steps),
        cmocka_unit_test(test_a_long_span_takes_little_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
