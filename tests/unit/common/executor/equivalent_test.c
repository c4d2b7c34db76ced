/* Jobs that differ only in spelling or axis order get the same methods and the same results. */
#include "tests/unit/common/executor/rig.h"

#include "common/hill/internal.h"
#include "common/hill/methods/internal.h"
#include "common/executor/internal.h"
#include <math.h>
#include <stdio.h>

enum { SIDE = 48, POINTS = SIDE * SIDE, LARGE = 256 };

#define K         "`k`: {`from`: 1.5, `to`: 3, `count`: 48}"
#define B         "`b`: {`from`: 0.1, `to`: 0.9, `count`: 48}"
#define LARGE_K   "`k`: {`from`: 1.5, `to`: 3, `count`: 256}"
#define LARGE_B   "`b`: {`from`: 0.1, `to`: 0.9, `count`: 256}"
#define START     "`start`: {`z`: 1, `z'`: 0}"
#define HILL(rhs) "`equations`: `z'' = " rhs "`, " START
#define MATHIEU   HILL("-(k + b*cos(2*t))*z")

struct solved {
    struct rig rig;
    struct arrays out;
};

static void solve_text(struct solved *s, const char *text)
{
    struct err err;
    rig_init(&s->rig, text);
    const struct job *job = s->rig.job;
    const struct job_tile all = {0, job_rows(job), 0, job_columns(job)};
    arrays_init(&s->out, job, job_points(job), true);
    assert_int_equal(executor_block(&s->rig.executor, &all, &s->out, &(struct progress){0}, &err),
                     0);
}

static void solve(struct solved *s, const char *z, const char *grid, const char *output)
{
    char text[1024];
    snprintf(text, sizeof text, "{%s, `t`: 20, `grid`: {%s}, `output`: {`x`: `%s`}}", z, grid,
             output);
    solve_text(s, text);
}

static void solved_fini(struct solved *s)
{
    arrays_fini(&s->out);
    rig_fini(&s->rig);
}

static void assert_point_agrees(const struct solved *x, size_t i, const struct solved *y, size_t k)
{
    const double first = x->out.value[0][i], second = y->out.value[0][k];
    const double error = (double)x->out.error[0][i] + (double)y->out.error[0][k];
    assert_int_equal(x->out.status[i], y->out.status[k]);
    assert_true(isnan(first) ? isnan(second) : fabs(first - second) <= error);
    assert_true(error < 1e-6 * (1 + fabs(first)) || isnan(first));
}

static void assert_same_methods(const struct solved *x, const struct solved *y)
{
    assert_string_equal(x->rig.report.summary.method, y->rig.report.summary.method);
}

static void test_the_last_axis_is_on_the_lanes(void **state)
{
    static const struct {
        const char *z, *output;
    } cases[] = {
        {MATHIEU, "k*z(20) - b"},
        {"`equations`: `z'' = -(k + b*cos(2*t))*z`, `start`: {`z`: `k`, `z'`: `b^2`}", "z(20)"},
        {HILL("-0.1*z' - (k^2 + 2*sin(t) + exp(b)*cos(2*t))*z"), "z'(7)"},
    };
    (void)state;
    for (size_t c = 0; c < sizeof cases / sizeof *cases; c++) {
        struct solved bk, kb;
        solve(&bk, cases[c].z, LARGE_B ", " LARGE_K, cases[c].output);
        solve(&kb, cases[c].z, LARGE_K ", " LARGE_B, cases[c].output);
        assert_int_equal(kb.rig.job->hill.inner[HILL_A], 0);
        assert_int_equal(kb.rig.plan->hill->slices.inner[HILL_A], 1);
        for (size_t i = 0; i < job_points(bk.rig.job); i++)
            assert_point_agrees(&bk, i, &kb, i % LARGE * LARGE + i / LARGE);
        solved_fini(&bk);
        solved_fini(&kb);
    }
}

/* With constant coefficients, z = cos(sqrt(2 a + q) t). */
static void test_a_short_axis_is_not_on_the_lanes(void **state)
{
    static const double t[] = {1, 3};
    struct solved s;
    double z[2];
    (void)state;
    solve_text(
        &s,
        "{" HILL(
            "-(2*a + q)*z") ", `t`: 3, `output`: {`x`: `z(3)`},"
                            "`grid`: {`q`: {`from`: 0, `to`: 4, `count`: 1001}, `a`: [1, 2, 3]}}");
    assert_int_equal(s.rig.plan->hill->slices.inner[HILL_A], 0);
    for (size_t i = 0; i < job_points(s.rig.job); i++) {
        const double q = s.rig.job->axis[0].values.values[i / 3], a = (double)(1 + i % 3);
        assert_true(fabs(s.out.value[0][i] - cos(3 * sqrt(2 * a + q))) <=
                    s.out.error[0][i] + 2e-15);
    }
    rig_solve_curve(&s.rig, (const double[]){1, 4}, 2, t, z, NULL);
    assert_true(fabs(z[1] - cos(9)) < 1e-8);
    solved_fini(&s);
}

static void test_spellings_get_the_same_methods(void **state)
{
    static const struct {
        const char *z, *output;
    } pairs[][2] = {
        {{MATHIEU, "max(abs(z))^2"}, {MATHIEU, "max(z^2)"}},
        {{MATHIEU, "-3*max(abs(z))^2"}, {MATHIEU, "min(-3*z^2)"}},
        {{MATHIEU, "-2.5*min(z)"}, {MATHIEU, "max(-2.5*z)"}},
        {{MATHIEU, "first(z < 0)"}, {MATHIEU, "first(-z > 0)"}},
        {{MATHIEU, "first(z < 0)"}, {MATHIEU, "first(z + 1 < 1)"}},
        {{MATHIEU, "first(z < 0.25)"}, {MATHIEU, "first(-4*z + 0.1 > -0.9)"}},
        {{MATHIEU, "count(abs(z) > 0.5)"}, {MATHIEU, "count(3*z^2 > sin(pi/3)^2)"}},
        {{MATHIEU, "last(z > -0.5)"}, {MATHIEU, "last(z + 0.5 > 0)"}},
        {{MATHIEU, "count(abs(z) < 0.3)"}, {MATHIEU, "count(z^2 < 0.09)"}},
        {{MATHIEU, "first(abs(z) > 1.1)"}, {MATHIEU, "first(1.21 < z*z)"}},
        {{MATHIEU, "max(abs(z))"}, {MATHIEU ", `period`: `pi`", "max(abs(z))"}},
        {{HILL("-((k + 1)^2 - 1 + b*cos(2*t))*z"), "z(20)"},
         {HILL("-(k^2 + b*cos(2*t) + 2*k)*z"), "z(20)"}},
    };
    (void)state;
    for (size_t c = 0; c < sizeof pairs / sizeof *pairs; c++) {
        struct solved s[2];
        for (size_t k = 0; k < 2; k++)
            solve(&s[k], pairs[c][k].z, B ", " K, pairs[c][k].output);
        assert_same_methods(&s[0], &s[1]);
        for (size_t i = 0; i < POINTS; i++)
            assert_point_agrees(&s[0], i, &s[1], i);
        solved_fini(&s[0]);
        solved_fini(&s[1]);
    }
}

static void test_nonlinear_spellings_have_the_same_bits(void **state)
{
    static const char *const spellings[] = {HILL("-k*z - z*z^2 + b*cos(t)"),
                                            HILL("-k*z - z*abs(z)^2 + b*cos(t)"),
                                            HILL("-k*z - z*z^2 + b*w") ", `let`: {`w`: `cos(t)`}"};
    struct solved s[2];
    (void)state;
    for (size_t c = 0; c < sizeof spellings / sizeof *spellings; c++) {
        char text[512];
        snprintf(text, sizeof text,
                 "{%s, `t`: 5, `grid`: {" B ", " K "},"
                 "`output`: {`x`: `z(5)`}}",
                 spellings[c]);
        solve_text(&s[c > 0], text);
        assert_memory_equal(s[0].out.value[0], s[c > 0].out.value[0], POINTS * sizeof(double));
        if (c > 0)
            solved_fini(&s[1]);
    }
    solved_fini(&s[0]);
}

static void solve_power(struct solved *s, const char *exponent)
{
    char text[512];
    snprintf(text, sizeof text,
             "{`equations`: [`x'' = -k*x - x^%s`, `y' = x - y^3`], `t`: 9,"
             "`start`: {`x`: 1, `x'`: 0, `y`: 0}, `grid`: {%s" K "},"
             "`output`: {`F`: `x(9) + y(9)`}}",
             exponent, exponent[0] == 'n' ? "`n`: [3], " : "");
    solve_text(s, text);
}

/* The grid gets an integer power, but scattered points keep their own exponent. */
static void test_an_exponent_with_one_value_is_constant(void **state)
{
    static const double n = 5, k = 1.5, *const coordinates[] = {&n, &k};
    struct solved general, cube, fifth;
    struct err err;
    (void)state;
    solve_power(&general, "n");
    solve_power(&cube, "3");
    solve_power(&fifth, "5");
    assert_memory_equal(general.out.value[0], cube.out.value[0], SIDE * sizeof(double));
    assert_int_equal(executor_points(&general.rig.executor,
                                     &(struct point_set){coordinates, NULL, 0, 1, NULL},
                                     &general.out, &(struct progress){0}, &err),
                     0);
    assert_point_agrees(&general, 0, &fifth, 0);
    solved_fini(&general);
    solved_fini(&cube);
    solved_fini(&fifth);
}

static void test_a_period_that_no_output_needs_is_ignored(void **state)
{
    struct solved without, with;
    (void)state;
    solve(&without, MATHIEU, B ", " K, "z(10)");
    solve(&with, MATHIEU ", `period`: `pi`", B ", " K, "z(10)");
    assert_true(with.rig.plan->hill->shared->numbers.period == 0);
    for (size_t i = 0; i < POINTS; i++)
        assert_point_agrees(&without, i, &with, i);
    solved_fini(&without);
    solved_fini(&with);
}

/* Slices that a row of the results crosses are set up once, however many there are. */
static void test_interleaved_slices_stay_cached(void **state)
{
    enum { SLICES = 300 };
    struct rig r;
    struct arrays out;
    struct err err;
    (void)state;
    rig_init(&r, "{" HILL("-c*z' - (k + b*cos(2*t))*z") ", `t`: 3, `output`: "
                                                        "{`x`: `z(3)`}, `grid`: {" K
                                                        ", `c`: {`from`: 0, `to`: 1, `count`: "
                                                        "300}, " B "}}");
    arrays_init(&out, r.job, (size_t)SLICES * SIDE, true);
    assert_int_equal(executor_block(&r.executor, &(struct job_tile){0, SLICES, 0, SIDE}, &out,
                                    &(struct progress){0}, &err),
                     0);
    assert_int_equal(r.executor.cache->hill->slice_count, SLICES);
    arrays_fini(&out);
    rig_fini(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_last_axis_is_on_the_lanes),
        cmocka_unit_test(test_a_short_axis_is_not_on_the_lanes),
        cmocka_unit_test(test_spellings_get_the_same_methods),
        cmocka_unit_test(test_nonlinear_spellings_have_the_same_bits),
        cmocka_unit_test(test_an_exponent_with_one_value_is_constant),
        cmocka_unit_test(test_a_period_that_no_output_needs_is_ignored),
        cmocka_unit_test(test_interleaved_slices_stay_cached),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
