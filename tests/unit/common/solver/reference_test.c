/* The reference method against closed forms, one for each thing that it does in its own way. */
#include "tests/unit/common/executor/rig.h"

#include <math.h>
#include <stdio.h>

#define JOB(rhs, z, dz, t)                                                                         \
    "`equations`: `z'' = " rhs "`, `start`: {`z`: " #z ", `z'`: " #dz "}, `t`: " #t
#define HARMONIC       JOB("-4*z", 1, 0, 10)
#define CONSTANT(c, d) "`equations`: `z'' = -" #d "*z' - " #c "*z`, `period`: 2"

static double solve(const char *equation, const char *output, uint8_t *status, char reason[400])
{
    char text[1024];
    struct rig r;
    struct err err;
    double value;
    snprintf(text, sizeof text, "{%s, `output`: {`x`: `%s`}, `solver`: `gsl`, `tolerance`: 1e-11}",
             equation, output);
    rig_init(&r, text);
    assert_false(r.job->errors);
    const struct plan_summary *plan = &r.report.summary;
    if (strcmp(plan->method, "floquet") != 0) /* which uses the given integrator */
        assert_string_equal(plan->method, "GSL");
    const struct arrays out = {{&value}, {NULL}, status};
    assert_int_equal(executor_block(&r.executor, &(struct job_tile){0, 1, 0, 1}, &out,
                                    &(struct progress){0}, &err),
                     0);
    memcpy(reason, r.executor.reason, sizeof r.executor.reason);
    rig_fini(&r);
    return value;
}

struct known {
    const char *equation, *output;
    double exact;
};

static void check_all(const struct known *known, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        char reason[400];
        uint8_t status;
        double exact = known[i].exact;
        double value = solve(known[i].equation, known[i].output, &status, reason);
        bool is_right =
            isnan(exact) ? isnan(value) : fabs(value - exact) <= 1e-9 * (1 + fabs(exact));
        /* Over 2,000 e-folds, the errors of the monodromy matrix exceed the tolerance. */
        const bool is_long = exact == 1000;
        if (status != (is_long ? POINT_LIMITED : POINT_DONE) || !is_right)
            fail_msg("%s, %s: %.17g instead of %.17g %s", known[i].equation, known[i].output, value,
                     exact, reason);
    }
}

static void test_values(void **state)
{
    const double slow = 2 / (1e6 + sqrt(1e12 - 4)), fast = 1 / slow;
    const struct known known[] = {
        {HARMONIC, "z(10)", cos(20)},
        {JOB("-4*z", 1, `i`, 10), "im(z'(3))", cos(6)},
        {JOB("1e4*z", 1, 0, 50), "lnabs(z(50))", 5000 - M_LN2},
        {JOB("-200*z' - 1e4*z", 1, 0, 50), "lnabs(z(50))", log(5001) - 5000},
        {JOB("step(t - 1) - z", 0, 0, 3), "z(3)", 1 - cos(2)},
        {JOB("1e9 - z", 0, 0, 3), "z(3)/1e9", 1 - cos(3)},
        {JOB("2*z^3", 1, -1, 3), "z(3)", 0.25},
        {JOB("-1e6*z' - z", 1, 0, 1e5), "z(1e5)", exp(-slow * 1e5) * fast / (fast - slow)},
        {"`equations`: [`y'' = -y`, `z'' = (t > 1)*y`],"
         " `start`: {`y`: 0, `y'`: 1, `z`: 0, `z'`: 0}, `t`: 3",
         "z'(3)", cos(1) - cos(3)},
        {"`data`: {`W`: {`table`: {`t`: [0, 1, 3], `w`: [0, 2, 0]}, `interpolation`: "
         "`linear`}}, " JOB("W(t)", 0, 0, 3),
         "z'(3)", 3},
    };
    (void)state;
    check_all(known, sizeof known / sizeof *known);
}

static void test_narrow_pulses(void **state)
{
    const struct known known[] = {
        {JOB("1000*step(t - 5.1)*step(5.101 - t)", 1, 0, 10), "z'(10)", 1},
        {JOB("1e4*exp(-((t - 5.123)/1e-4)^2)", 1, 0, 10), "z'(10)", sqrt(M_PI)},
        {JOB("1e3*sech((t - 6)/1e-3)", 1, 0, 10), "z'(10)", M_PI},
        {JOB("step(sin(t) - cos(0.001))", 1, 0, 10), "z'(10)", 0.004},
    };
    (void)state;
    check_all(known, sizeof known / sizeof *known);
}

/* z' starts at zero, and the terms of its rate cancel. */
static void test_cancellation_at_the_start(void **state)
{
    const struct known known[] = {
        {JOB("cos(t) - z", 1, 0, 10), "z(10)", cos(10) + 5 * sin(10)},
        {JOB("1 - cos(t) - z", 0, 0, 10), "z(10)", 1 - cos(10) - 5 * sin(10)},
        {"`equations`: `z'' = cos(t - 1e4) - z`, `start`: {`z`: 1, `z'`: 0}, `t`: [1e4, 10010]",
         "z(10010)", cos(10) + 5 * sin(10)},
    };
    (void)state;
    check_all(known, sizeof known / sizeof *known);
}

static void test_periods(void **state)
{
    const struct known known[] = {
        {CONSTANT(9, 0), "trace", 2 * cos(6)},
        {CONSTANT(9, 0), "nu", 6 / M_PI},
        {CONSTANT(9, 0), "stable", 1},
        {CONSTANT(9, 0.2), "mu", -0.1},
        {CONSTANT(-1e6, 0), "mu", 1000},
        {CONSTANT(-1, 0), "stable", -1},
        {JOB("-4*z", 1, 0, 1) ", `period`: 1", "z(1000.25)", cos(2000.5)},
        {JOB("mod(t, 1)", 0, 0, 1) ", `period`: 1", "z'(5.5)", 2.625},
        {JOB("sin(t)", 0, 0, 10) ", `period`: `2*pi`", "z'(10)", 1 - cos(10)},
    };
    (void)state;
    check_all(known, sizeof known / sizeof *known);
}

static void test_reductions(void **state)
{
    const double graze = acos(0.999999) / 2;
    const struct known known[] = {
        {HARMONIC, "max(z')", 2},
        {HARMONIC, "min(z + z', 1 < t < 5)", -sqrt(5)},
        {HARMONIC, "max(z, 0.1 < t < 1)", cos(0.2)},
        {HARMONIC, "mean(z^2)", 0.5 + sin(40) / 80},
        {HARMONIC, "mean(cos(300*t), t > 1)", (sin(3000) - sin(300)) / 2700},
        {HARMONIC, "first(z < 0)", M_PI / 4},
        {HARMONIC, "last(z < 0)", 11 * M_PI / 4},
        {HARMONIC, "count(z = 0)", 6},
        {HARMONIC, "count(z > 0)", 4},
        {HARMONIC, "count(z < -0.999999)", 3},
        {HARMONIC, "first(z < -0.999999)", M_PI / 2 - graze},
        {HARMONIC, "first(z > 2)", NAN},
    };
    (void)state;
    check_all(known, sizeof known / sizeof *known);
}

static void test_sticking(void **state)
{
    (void)state;
    check_all(&(struct known){JOB("-z - sign(z')", 2.5, 0, 9), "z(9)", -0.5}, 1);
}

static void test_failures_have_reasons(void **state)
{
    static const char pole[] = JOB("2*z^3", 1, 1, 3);
    char reason[400];
    uint8_t status;
    (void)state;
    assert_true(isnan(solve(pole, "z(3)", &status, reason)));
    assert_int_equal(status, POINT_FAILED);
    assert_non_null(strstr(reason, "t = 1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_values),
                                       cmocka_unit_test(test_narrow_pulses),
                                       cmocka_unit_test(test_cancellation_at_the_start),
                                       cmocka_unit_test(test_periods),
                                       cmocka_unit_test(test_reductions),
                                       cmocka_unit_test(test_sticking),
                                       cmocka_unit_test(test_failures_have_reasons)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
