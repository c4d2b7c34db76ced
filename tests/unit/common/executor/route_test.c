/* Which way the planner solves a job, and that slices and the model agree wherever both apply. */
#include "tests/unit/common/executor/rig.h"

#include "common/hill/internal.h"
#include "common/base/buf.h"
#include "common/executor/internal.h"
#include "common/results/point_status.h"
#include <math.h>
#include <stdio.h>

enum { TEXT_MAX = 2048, SAMPLES = 3 };

#define CHART                                                                                      \
    "`grid`: {`q`: {`from`: 0, `to`: 2, `count`: 90}, `a`: {`from`: -1, `to`: 7, `count`: 90}}"
#define UNIT                "`start`: {`x`: 1, `x'`: 0}, "
#define START               UNIT "`t`: 10, "
#define VALUE               "`output`: {`F`: `x(10)`}, "
#define MATHIEU             "`equations`: `x'' + (a - 2*q*cos(2*t))*x = 0`, "
#define COSINE              "`equations`: `x'' + (a + q*cos(2*t))*x = 0`, "
#define TEN(name, from, to) "`" name "`: {`from`: " from ", `to`: " to ", `count`: 10}"

static void rig_init_members(struct rig *r, const char *members)
{
    char text[TEXT_MAX];
    snprintf(text, sizeof text, "{%s}", members);
    rig_init(r, text);
}

struct one_way {
    const struct job *job;
    struct point_set points;
    struct arrays out;
};

static void compare_output(const struct one_way *s, size_t k, const char *members)
{
    for (size_t i = 0; i < SAMPLES * job_output_values(s->job, k); i++) {
        double x = s[0].out.value[k][i], y = s[1].out.value[k][i];
        double error = (double)s[0].out.error[k][i] + (double)s[1].out.error[k][i];
        if (!(isnan(x) && isnan(y)) && !(fabs(x - y) <= error && error < 1e-6 * (1 + fabs(x))))
            fail_msg("%s: output %zu is %.17g and %.17g, within %g", members, k, x, y, error);
    }
}

static void compare_ways(struct rig *r, const char *members)
{
    double values[JOB_GRID_AXES_MAX][SAMPLES];
    const double *coordinate[JOB_GRID_AXES_MAX];
    struct one_way s[2];
    struct err err;
    for (size_t axis = 0; axis < r->job->axis_count; axis++) {
        const struct job_values *v = &r->job->axis[axis].values;
        coordinate[axis] = values[axis];
        for (size_t i = 0; i < SAMPLES; i++)
            values[axis][i] = v->values[(v->count / 3 * (i + axis) + 1) % v->count];
    }
    for (size_t i = 0; i < 2; i++) {
        struct plan plan = *r->plan;
        struct executor e;
        plan.points = i == 0 ? PLAN_SLICES : PLAN_MODEL;
        s[i] = (struct one_way){.job = r->job, .points = {coordinate, NULL, 0, SAMPLES, NULL}};
        arrays_init(&s[i].out, r->job, SAMPLES, true);
        executor_init(&e, &plan);
        assert_int_equal(executor_points(&e, &s[i].points, &s[i].out, &(struct progress){0}, &err),
                         0);
        assert_string_equal(e.reason, "");
        executor_fini(&e);
    }
    for (size_t k = 0; k < r->job->output_count; k++)
        compare_output(s, k, members);
    arrays_fini(&s[0].out);
    arrays_fini(&s[1].out);
}

static void expect_way(const char *const *jobs, enum plan_way way, bool has_both)
{
    for (; *jobs != NULL; jobs++) {
        struct rig r;
        rig_init_members(&r, *jobs);
        if (r.plan->grid != way || r.plan->has_slices != has_both)
            fail_msg("%s is solved by %s", *jobs, r.report.summary.method);
        if (way == PLAN_MODEL)
            assert_non_null(r.report.summary.rejected[0].reason);
        if (has_both)
            compare_ways(&r, *jobs);
        rig_fini(&r);
    }
}

static void test_hill_equation_is_recognised_in_any_form(void **state)
{
    static const char *const jobs[] = {
        MATHIEU START VALUE CHART,
        MATHIEU START "`output`: {`L`: `lnabs(x(10))`, `E`: `x'(3)^2 + a*x(7)^2`}, " CHART,
        MATHIEU START "`output`: {`top`: `max(abs(x))`, `T`: `first(x > 1.5)`}, " CHART,
        MATHIEU "`start`: {`x`: `1 + i*q`, `x'`: `-2*i`}, `t`: 10, "
                "`output`: {`n`: `abs(x(10))^2`, `v`: `im(x'(4))`}, " CHART,
        "`equations`: [`x' = v`, `v' = -a*x - q*x*cos(t)`], `start`: {`x`: 1, `v`: 0}, " VALUE
        "`t`: 10, " CHART,
        "`equations`: [`p' = -3*(a + q*cos(t))*x`, `x' = p/3`], `start`: {`x`: 1, `p`: 2}, "
        "`t`: 10, `output`: {`F`: `x(10)`, `G`: `p(5)`}, " CHART,
        "`equations`: `t^2*x'' + t*x' + (a*t^2 - q)*x = 0`, `start`: {`x`: 1, `x'`: 0}, "
        "`t`: [1, 10], " VALUE CHART,
        "`equations`: `x'' + (k^2 + g^2*cos(t)^2)*x = 0`, " START VALUE
        "`grid`: {`k`: {`from`: 0, `to`: 2, `count`: 90}, `g`: {`from`: 0, `to`: 2, `count`: 90}}",
        "`equations`: [`y'' + (1 + 0.3*cos(1.7*t))*y = 0`, `x'' + (a + q*y)*x = 0`], " VALUE
        "`start`: {`y`: 1, `y'`: 0, `x`: 1, `x'`: 0}, `t`: 10, " CHART,
        "`equations`: [`x'' + (a + q*f^2)*x = 0`, `f'' = -f^3`], " VALUE
        "`start`: {`f`: 1, `f'`: 0, `x`: 1, `x'`: 0}, `t`: 10, " CHART,
        "`equations`: `x'' + (a + q*W(t))*x = 0`, " START VALUE
        "`data`: {`W`: {`table`: {`t`: [0, 2, 5, 7, 10], `w`: [0, 1, -1, 0.5, 0]}}}, " CHART,
        "`equations`: `x'' + (a + q*W(t))*x = 0`, " START VALUE
        "`data`: {`W`: {`breakpoints`: [0, 4, 12], `coefficients`: [[1, 0.5, -0.1], [-1, 0.2, "
        "0]]}}, " CHART,
        MATHIEU "`start`: {`x`: 1, `x'`: 0}, `t`: {`from`: 0, `to`: 10, `count`: 8}, "
                "`output`: [`x`], " CHART,
        NULL};
    (void)state;
    expect_way(jobs, PLAN_SLICES, true);
}

#define TABLE            "`table`: {`t`: [0, 2, 5, 7, 10], `w`: [0, 1, -1, 0.5, 0]}"
#define TABULATED(terms) "`equations`: `" terms " = 0`, `data`: {`W`: {" TABLE "}}, " START
#define SCAN             "`grid`: {`a`: {`from`: 0.1, `to`: 7, `count`: 9000}}"

static void test_a_table_may_have_factors_and_offsets(void **state)
{
    static const char *const jobs[] = {TABULATED("x'' + (a - q*W(t))*x") VALUE CHART,
                                       TABULATED("x'' + (a - 2*q*W(t))*x") VALUE CHART,
                                       TABULATED("3*x'' + 0.1*x' + a*x + x*W(t)*q/7") VALUE CHART,
                                       TABULATED("x'' + (a + q*(1 - 0.3*W(t)))*x") VALUE CHART,
                                       TABULATED("x'' + (a + (q - 1)*W(t)/2 + cos(t))*x")
                                           VALUE CHART,
                                       TABULATED("x'' + (q + a^2*(W(t) + 2)/9)*x") VALUE CHART,
                                       TABULATED("x'' + (a - 0.4*W(t))*x") VALUE SCAN,
                                       TABULATED("x'' + a*(1 + 1e-6*W(t))*x") VALUE SCAN,
                                       NULL};
    (void)state;
    expect_way(jobs, PLAN_SLICES, true);
}

static void test_other_jobs_are_not_taken_for_it(void **state)
{
    static const char *const jobs[] = {
        "`equations`: `x'' + (a + q*cos(t))*sin(x) = 0`, " START VALUE CHART,
        "`equations`: `x'' + 0.2*sign(x') + (a + q*cos(t))*x = 0`, " START VALUE CHART,
        "`equations`: `x'' + 0.1*x'*abs(x') + (a + q*cos(t))*x = 0`, " START VALUE CHART,
        "`equations`: `x'' + (a + q*cos(t))*max(x, 0) = 0`, " START VALUE CHART,
        "`equations`: `x'' + (a + i*q*cos(t))*x = 0`, " START
        "`output`: {`F`: `re(x(10))`}, " CHART,
        "`equations`: [`x'' + a*x = q*y`, `y' = x - y`], `start`: {`x`: 1, `x'`: 0, `y`: 0}, "
        "`t`: 10, " VALUE CHART,
        MATHIEU START VALUE "`events`: {`wall`: {`when`: `x < 0`, `set`: {`x'`: `-x'`}}}, " CHART,
        MATHIEU "`start`: {`x`: 1, `x'`: 0}, `t`: [20, 10], " VALUE CHART,
        COSINE UNIT "`t`: 30, `output`: {`m`: `mean(x^2)`, `top`: `max(x', t > 5)`}, " CHART,
        "`equations`: `x'' + 0.1*x' + (a + q*cos(t))*x = sin(1.3*t)`, " START VALUE CHART,
        TABULATED("x'' + (a + q*t*W(t))*x") VALUE CHART,
        TABULATED("x'' + (a + q*W(t)^2)*x") VALUE CHART,
        NULL};
    (void)state;
    expect_way(jobs, PLAN_MODEL, false);
}

static void test_many_small_slices_are_solved_as_a_model(void **state)
{
    static const char *const jobs[] = {
        "`equations`: `x'' = -c*x' - (k + b*cos(f*t))*x`, " UNIT "`t`: 20, "
        "`output`: {`X`: `x(20)`, `v`: `x'(3)`}, `grid`: {`b`: [0.3], " TEN("k", "1", "3") ", " TEN(
            "c", "0", "0.2") ", " TEN("f", "1", "2") "}",
        "`equations`: `x'' + 0.1*x' + x = x*cos(f*t)`, " UNIT "`t`: `8*pi/f`, "
        "`output`: {`X`: `x(t[-1])`}, `grid`: {`f`: {`from`: 1, `to`: 2, `count`: 500}}",
        "`equations`: [`y'' = -sin(y)`, `x'' = -(0.25 + cos(y))*x`], `t`: 9, "
        "`start`: {`y`: `y0`, `y'`: 0, `x`: 1, `x'`: 0}, "
        "`output`: {`F`: `x(9)`}, `grid`: {`y0`: {`from`: 0.1, `to`: 2, `count`: 500}}",
        MATHIEU START "`output`: {`F`: `x(1000)`}, `grid`: {`q`: [0.1, 0.2], `a`: [2, 3]}", NULL};
    (void)state;
    expect_way(jobs, PLAN_MODEL, true);
}

static void test_a_swept_background_reaches_a_tight_tolerance(void **state)
{
    struct rig r;
    struct err err;
    struct arrays out;
    struct progress progress = {0};
    (void)state;
    rig_init_members(&r, "`equations`: [`y'' = -0.1*y' - sin(y)`, `x'' = -(0.25 + cos(y))*x`], "
                         "`start`: {`x`: 1, `x'`: 0, `y`: `p`, `y'`: 0}, `t`: 300, "
                         "`output`: {`F`: `x(300)`}, `tolerance`: 1e-12, "
                         "`grid`: {" TEN("p", "0.5", "1.6") "}");
    const struct job_tile all = {0, job_rows(r.job), 0, job_columns(r.job)};
    arrays_init(&out, r.job, job_points(r.job), true);
    assert_int_equal(executor_block(&r.executor, &all, &out, &progress, &err), 0);
    for (size_t i = 0; i < job_points(r.job); i++)
        assert_int_equal(out.status[i], POINT_DONE); /* only slices reach the tolerance */
    arrays_fini(&out);
    rig_fini(&r);
}

static void test_a_job_too_long_for_the_propagator_is_solved_as_a_model(void **state)
{
    static const char *const jobs[] = {
        "`equations`: `x'' + (a + q*(cos(20*t) + cos(t^2/100)))*x = 0`, " UNIT
        "`t`: 800, `output`: {`top`: `max(abs(x))`}, "
        "`grid`: {" TEN("q", "0.01", "0.02") ", " TEN("a", "1e4", "2e4") "}",
        MATHIEU "`start`: {`x`: 1, `x'`: 0}, `t`: {`from`: 0, `to`: 10, `count`: 20000}, "
                "`output`: [`x`], "
                "`grid`: {" TEN("q", "0", "1") ", " TEN("a", "1", "2") "}"};
    (void)state;
    for (size_t i = 0; i < sizeof jobs / sizeof *jobs; i++) {
        struct rig r;
        rig_init_members(&r, jobs[i]);
        assert_int_equal(r.plan->grid, PLAN_MODEL);
        rig_fini(&r);
    }
}

static void test_constant_coefficients_keep_the_search_for_extrema(void **state)
{
    static const char *const equations[] = {"3*x'' + (a + q*cos(2*t))*x = 0",
                                            "x'' = -(0.3 + a + q*cos(2*t))*x",
                                            "x'' + (a - 0.3 + q*cos(2*t))*x = 0"};
    (void)state;
    for (size_t i = 0; i < sizeof equations / sizeof *equations; i++) {
        char job[TEXT_MAX];
        struct rig r;
        snprintf(job, sizeof job,
                 "`equations`: `%s`, " UNIT "`t`: 20, "
                 "`output`: {`top`: `max(abs(x))`, `late`: `a*x(20)`}, `grid`: {`q`: [0.1, 0.2], "
                 "`a`: {`from`: 1.5, `to`: 3, `count`: 1000}}",
                 equations[i]);
        rig_init_members(&r, job);
        assert_int_equal(r.plan->grid, PLAN_SLICES);
        compare_ways(&r, job);
        rig_fini(&r);
    }
}

static void test_a_factor_on_an_axis_keeps_the_search_for_extrema(void **state)
{
    static const char job[] =
        "`equations`: `x'' = -(k + b*cos(2*t))*x/m`, " UNIT "`t`: 20, "
        "`output`: {`top`: `k*max(abs(x))`}, "
        "`grid`: {`m`: [3], `k`: {`from`: 1.5, `to`: 3, `count`: 1000}, `b`: [0.1, 0.2]}";
    struct rig r;
    (void)state;
    rig_init_members(&r, job);
    assert_int_equal(r.plan->grid, PLAN_SLICES);
    compare_ways(&r, job);
    rig_fini(&r);
}

static void test_a_long_span_keeps_the_search_for_extrema(void **state)
{
    static const char job[] =
        COSINE UNIT "`t`: 7000, `output`: {`top`: `max(abs(x))`}, `grid`: {`q`: "
                    "[0.1, 0.2], `a`: {`from`: 1.5, `to`: 3, `count`: 1000}}";
    struct rig r;
    (void)state;
    rig_init_members(&r, job);
    assert_int_equal(r.plan->grid, PLAN_SLICES);
    assert_in_range(r.report.peak_bytes, 1, 32 << 20);
    rig_fini(&r);
}

static void test_a_long_curve_takes_little_memory(void **state)
{
    enum { TIMES = 40000 };
    static double t[TIMES], z[TIMES];
    static float error[TIMES];
    struct rig r;
    (void)state;
    for (size_t i = 0; i < TIMES; i++)
        t[i] = (double)i / 512;
    rig_init_members(&r, "`equations`: `x'' + (a + q)*x = 0`, " UNIT "`t`: 80, "
                         "`output`: {`F`: `x(80)`}, "
                         "`tolerance`: 1e-14, " CHART);
    rig_solve_curve(&r, (const double[]){9, 7}, TIMES, t, z, error);
    for (size_t i = 0; i < TIMES; i++)
        assert_true(fabs(z[i] - cos(4 * t[i])) <= (double)error[i] + 1e-15 && error[i] < 1e-11F);
    assert_in_range(r.executor.arena.peak_bytes, 1, 64 << 20);
    rig_fini(&r);
}

static void solve_long_curve(struct rig *r, double q, double a)
{
    enum { TIMES = 600 };
    static double t[TIMES], z[TIMES];
    for (size_t i = 0; i < TIMES; i++)
        t[i] = (double)i;
    rig_solve_curve(r, (const double[]){q, a}, TIMES, t, z, NULL);
    assert_true(fabs(z[TIMES - 1] - cos(sqrt(a + q) * t[TIMES - 1])) < 1e-10);
}

static void test_long_curves_off_the_grid(void **state)
{
    struct rig r;
    (void)state;
    rig_init_members(&r, "`equations`: `x'' + (a + q)*x = 0`, " UNIT "`t`: 600, "
                         "`output`: {`F`: `x(600)`}, "
                         "`tolerance`: 1e-14, " CHART);
    solve_long_curve(&r, 9, 7);
    solve_long_curve(&r, 10, 8);
    solve_long_curve(&r, 10, 50);
    rig_fini(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hill_equation_is_recognised_in_any_form),
        cmocka_unit_test(test_a_table_may_have_factors_and_offsets),
        cmocka_unit_test(test_other_jobs_are_not_taken_for_it),
        cmocka_unit_test(test_many_small_slices_are_solved_as_a_model),
        cmocka_unit_test(test_a_swept_background_reaches_a_tight_tolerance),
        cmocka_unit_test(test_a_job_too_long_for_the_propagator_is_solved_as_a_model),
        cmocka_unit_test(test_constant_coefficients_keep_the_search_for_extrema),
        cmocka_unit_test(test_a_factor_on_an_axis_keeps_the_search_for_extrema),
        cmocka_unit_test(test_a_long_span_keeps_the_search_for_extrema),
        cmocka_unit_test(test_a_long_curve_takes_little_memory),
        cmocka_unit_test(test_long_curves_off_the_grid),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
