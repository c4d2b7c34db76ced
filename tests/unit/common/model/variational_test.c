/* diff(): derivatives against closed forms and against differences of the output itself. */
#include "tests/unit/common/model/solve.h"

#include <stdio.h>

#define LINE_MAX_BYTES 1000
#define A              1.3
#define Q              0.7

#define DUFFING "x'' + 0.2*x' + a*x + x^3 = q*cos(t); start x: 1; start x': 0; "
#define BALL    "x'' = -a - 0.1*x'; start x: 1; start x': 0; "
#define IMPACT  BALL "when hit: x < 0; set x': -q*x'; "

/* Central differences of sixth order in a. */
static struct solution find_difference(const char *line)
{
    static const double weight[] = {45.0 / 60, -9.0 / 60, 1.0 / 60}, step = 1e-3;
    struct solution sum = {0};
    for (int i = 0; i < 3; i++) {
        struct solution up = solve(line, A + (i + 1) * step, Q);
        struct solution down = solve(line, A - (i + 1) * step, Q);
        sum.length = up.length;
        for (size_t k = 0; k < up.length; k++)
            sum.value[k] += weight[i] * (up.value[k] - down.value[k]) / step;
    }
    return sum;
}

static bool agrees(const char *system, const char *output)
{
    char line[LINE_MAX_BYTES];
    snprintf(line, sizeof line, "%s; out: %s", system, output);
    struct solution expected = find_difference(line);
    snprintf(line, sizeof line, "%s; out: diff(%s, a)", system, output);
    struct solution s = solve(line, A, Q);
    assert_int_equal(s.length, expected.length);
    for (size_t k = 0; k < s.length; k++) {
        double limit = 1e-6 * (1 + fabs(expected.value[k]));
        if (!(fabs(s.value[k] - expected.value[k]) < limit && s.error[k] < 10 * limit)) {
            print_error("%s: value %zu is %.12g +- %.2g, expected %.12g\n", line, k, s.value[k],
                        s.error[k], expected.value[k]);
            return false;
        }
    }
    return true;
}

static void test_differences(void **state)
{
    (void)state;
    static const struct {
        const char *system, *outputs[10];
    } cases[] = {
        {DUFFING "to: 10",
         {"x(7)^2 + a*x'(3)", "x''(2*a)", "x*t", "t", "lnabs(x(a))", "diff(x(5), a)",
          "diff(x(5), q)", "section(x', x < 0, 2)", "section(x + t, 2*a, 3)"}},
        {DUFFING "to: 10",
         {"mean(x^2)", "mean(a*x, a < t < 5*a)", "mean(x > 0)", "max(x')", "max(abs(x), t > 4)",
          "min(x, t < a/2)", "count(x = 0)", "diff(mean(x), q)"}},
        {DUFFING "to: 10",
         {"first(x < 0)", "last(x = 0.1*a)", "x'(first(x < 0))", "first(x > -5, t > a)",
          "last(x > -5, t < 3*a)"}},
        {DUFFING "from: a; to: 4*a^2", {"x", "x(t[3])", "mean(x)", "max(t*x'^2)", "x(end)"}},
        {DUFFING "from: a; to: -2*a", {"x", "mean(x, t < 0)", "first(x < 0)"}},
        {"u' = -i*a*u*abs(u)^2 - 0.1*u; start u: a + i*t; from: 1; to: 3", {"arg(u(2))", "re(u)"}},
        {"y'' = -y^3; z'' + (a + y)*z = W(a*t); start y: 1; start y': 0; start z: 0; start z': 1",
         {"z(3)", "y(3)"}},
        {IMPACT "to: 3.5",
         {"x", "x'(3.5)", "last(hit)", "x'(first(hit))", "mean(x')", "section(x', hit, 2)",
          "diff(x(3), q)"}},
        {"x'' = -a; start x: 0; start x': 1; when hit: x < 0; set x': -x'; to: 4",
         {"x", "diff(x, a)"}},
        {BALL "stop ground: x < 0.1*a; to: 5", {"end", "x'(end)", "mean(x, t > 0.5)", "min(x')"}},
        {BALL "stop ground: x < -100; to: a", {"end", "x(end)"}},
        {BALL "stop high: x > 0.5; from: a; to: 5", {"end"}},
        {"v' = a - v; start v: 0; when spike: v > 1; set v: 0.2*a; to: 6", {"v(6)", "last(spike)"}},
        {"x' = -x; start x: 1; when dose: sin(a*t) < 0; set x: x + t; to: 9", {"x(9)"}},
        {"x'' = -x + (t < a)*(t > q); start x: 0; start x': 0; to: 4", {"x", "diff(x(4), a)"}},
        {"x'' = -x + sign(sin(a*t)); start x: 0; start x': 0; to: 9", {"x(9)"}},
        {"x'' = where(x > 0, -a, 2) + step(-2*x); start x: 1; start x': 0; to: 9", {"x(9)"}},
        {"x'' = -a*sign(x); start x: 1; start x': 0; to: -6", {"x(-6)"}},
        {"x'' = -x - a*x*(x > 0) + t; start x: 0; start x': 1; to: 5", {"x(5)"}},
        {"x'' = -a*abs(x) - x'*abs(x') + J(t) + floor(t); start x: 1; start x': 0", {"x(2.5)"}},
    };
    int failures = 0;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        for (size_t k = 0; cases[i].outputs[k] != NULL; k++)
            failures += !agrees(cases[i].system, cases[i].outputs[k]);
    assert_int_equal(failures, 0);
}

/* A reset makes another condition true, or moves the solution across a jump. */
static void test_cascades(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {IMPACT "to: 3.5", "x'(first(x' > 0))"},
        {IMPACT "to: 3.5", "section(x + t, x' < 0, 1)"},
        {IMPACT "to: 3.5", "last(x' < 0, t < 2)"},
        {IMPACT "stop rest: x + x'^2/2 < 0.1; to: 9", "end"},
        {IMPACT "stop rest: x + x'^2/2 < 0.1; to: 9", "diff(x'(end), q)"},
        {IMPACT "when up: x' > 1; set x: 2; to: 3", "x(3)"},
        {"c' = -a*c; start c: 1; when dose: t > a; set c: c + 1; to: 9", "first(c < 0.1)"},
        {"c' = -a*c; start c: 1; when dose: t > a; set c: c + 1; to: 9", "mean(c > 0.5)"},
        {"c' = -a*c; start c: 1e-170; when dose: t > a; set c: c + 1e-170; to: 9",
         "first(c < 1e-171)"},
        {"v' = (t > s + a/2)*(2 - v) + 0.1; s' = 0; start v: 0; start s: -5; "
         "when spike: v > 1; set v: 0; set s: t; to: 5",
         "last(spike)"},
        {"x' = 2*a - x; y' = -y; start x: 0; start y: 0; when one: x > 1; set x: 0; "
         "when two: x > 1; set y: y + a; to: 3",
         "y(3)"},
        {"x' = a + 0.6*max(z - 0.5, 0); z' = -z; start x: 0; start z: 0; when one: x > 1; "
         "set z: 1; when two: x > 1; set x: 0; to: 2",
         "x(2)"},
        {"x' = -a*x/3 + (m > 0); m' = 0; start x: 0.5; start m: 1; when off: x > 1; set m: 0; "
         "when on: x < 0.6; set m: 1; to: 5",
         "x(5)"},
        {"y' = a*cos(t); n' = 0; start y: 0; start n: 0; when tick: t > 2; set n: n + 1; "
         "when next: n > 0.5; set y: y + t; to: 3",
         "y(3) + y(first(n > 0.5))"},
        {"x' = a + mod(n, 2); n' = 0; start x: 0; start n: 0; when up: x > 1; set x: 0; "
         "set n: n + 1; to: 3",
         "x(3)"},
    };
    int failures = 0;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        failures += !agrees(cases[i][0], cases[i][1]);
    assert_int_equal(failures, 0);
}

static void assert_covered(const char *line, double truth, double error_max)
{
    struct solution s = solve(line, A, Q);
    if (!(fabs(s.value[0] - truth) <= s.error[0] + 4e-15 * fabs(truth) && s.error[0] < error_max))
        fail_msg("%s: %.17g +- %.2g, expected %.17g", line, s.value[0], s.error[0], truth);
}

static void test_definitions_as_parameters(void **state)
{
    (void)state;
    assert_covered("x' = -k*x; let k: 0.5; start x: 1; out: diff(x(2), k)", -2 * exp(-1), 1e-9);
    assert_covered("x' = -x; let T: 2; start x: 1; to: T; out: diff(x(t[-1]), T)", -exp(-2), 1e-9);
    assert_covered("x' = -k*x; let k: 2*c; let c: 0.25; start x: 1; out: diff(x(2), c) + "
                   "10*diff(x(2), k)",
                   -24 * exp(-1), 1e-8);
    assert_covered("x' = -x^n; let n: 2; let x0: 1; start x: x0; out: diff(x(1), x0) + n", 2.25,
                   1e-9);
}

/* The reference values are from heyoka in quadruple precision. */
static void test_lotka_volterra(void **state)
{
    (void)state;
    static const double truth[] = {2.16055752356262, 0.188568777078059, 0.563182794168198,
                                   0.93965128715308};
    for (int k = 0; k < 4; k++) {
        char line[LINE_MAX_BYTES];
        snprintf(line, sizeof line,
                 "X' = k0*X - k1*X*Y; Y' = -k2*Y + k3*X*Y; let k0: 1.5; let k1: 1; let k2: 3; "
                 "let k3: 1; start X: 1; start Y: 1; out: diff(X(10), k%d)",
                 k);
        assert_covered(line, truth[k], 1e-7);
    }
}

/* The sensitivity jumps at the very time of the value. The error must cover the true derivative. */
static void test_value_at_a_jump(void **state)
{
    (void)state;
    assert_covered("x' = (t < a); start x: 0; to: 5; out: diff(x(a), a)", 1, INFINITY);
    assert_covered("x' = (t <= a); start x: 0; to: a; out: diff(x(a), a)", 1, INFINITY);
}

/* Each output has a jump or a corner at a = 1, and is smooth at a = A. */
static void test_points_without_a_derivative(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"x' = -abs(a - 1)*x; start x: 1", "x(1)"},
        {"x' = -mod(a, 1)*x; start x: 1", "x(1)"},
        {"x' = -x; start x: a > 1", "x(1)"},
        {"x' = a; start x: -1", "floor(x(1))"},
        {"x' = 1; start x: 0", "x(1) + max(a, 1)"},
        {"x' = step(t - a); start x: 0", "x(1)"},
        {"x' = step(t - a); start x: 0; from: 1; to: 2", "x(2)"},
        {"x'' = -sign(x); start x: a - 1; start x': 1", "x(1)"},
        {"x' = abs(x); start x: a - 1", "x(1)"},
        {"x'' = -1; start x: a/2; start x': 0; when hit: x < 0; set x': -x'", "x(1)"},
        {"x' = 1; start x: a; when up: x > 1; set x: x + 1", "x(1)"},
        {"x'' = 1 + (x > 0); start x: 0.5; start x': 1; when up: x > 1; set x: a - 1", "x(1)"},
        {"y' = (n > a - 1); n' = 0; start y: 0; start n: -1; when tick: t > 0.5; set n: 0", "y(1)"},
        {"x' = 1; start x: a; stop up: x > 3; to: 2", "end"},
        {"x' = 1; start x: a; to: 2", "first(x > 1)"},
        {"x'' = -x; start x: 0; start x': a; to: 2", "count(x > 1)"},
        {"x' = -x; start x: a > 1", "diff(x(1), a)"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char line[LINE_MAX_BYTES];
        snprintf(line, sizeof line, "%s; out: diff(%s, a)", cases[i][0], cases[i][1]);
        const struct solution s = solve(line, 1, Q);
        if (!isinf(s.error[0]))
            fail_msg("%s: %g +- %g", line, s.value[0], s.error[0]);
        assert_true(agrees(cases[i][0], cases[i][1]));
    }
}

static void test_states_are_shared(void **state)
{
    (void)state;
    struct model *m = build("y' = -y; x' = a*y; u' = a*u; start x: 0; start y: 1; start u: 1; "
                            "to: 1; out: diff(x(1), a); out: diff(x, a); let D: diff(u(1), q)");
    assert_int_equal(m->state_count, 4);
    assert_string_equal(m->state[3].name, "diff(x, a)");
    assert_int_equal(m->observable_count, 2);
    model_destroy(m);
}

static void test_vanishing_derivative_keeps_its_shape(void **state)
{
    (void)state;
    struct model *m = build("x' = -x; start x: 1; to: 9; let D: diff(section(x, 1, 3), a); out: D; "
                            "out: diff(x, a)");
    assert_true(m->output[0].is_section && m->output[0].length == 3);
    assert_true(!m->output[1].is_section && m->output[1].length == 11);
    model_destroy(m);
}

static void test_refusals(void **state)
{
    (void)state;
    static const struct {
        const char *line, *fault;
    } cases[] = {
        {"x'' = -x - a*sign(x'); start x: 5; start x': 0; out: diff(x(9), a)", "may stick"},
        {"x' = mod(t, a); start x: 0; out: diff(x(9), a)", "shifts a discontinuity of floor"},
        {"x' = J(a*t); start x: 0; out: diff(x(9), a)", "shifts a discontinuity of floor"},
        {DUFFING "to: 9; out: diff(first(floor(x) < 0), a)", "is discontinuous"},
        {DUFFING "to: 9; out: diff(min(abs(x)), a)", "may lie at a kink"},
        {DUFFING "to: 9; out: diff(lyapunov, a)", "of lyapunov"},
        {DUFFING "to: 9; out: diff(diff(max(x), a), a)", "second derivatives"},
        {IMPACT "to: 9; out: diff(max(x'), a)", "may lie at a kink"},
        {IMPACT "to: 9; out: diff(first(x < 0), a)", "occurs at the same instant as an event"},
        {"x'' = a + (x > 0); start x: 0.5; start x': 1; when up: x > 1; set x: 0; "
         "out: diff(x(3), a)",
         "exactly on a discontinuity"},
        {"x' = a; y' = (h >= 1); h' = 0; start x: 0; start y: 0; start h: 0; when up: x > 1; "
         "set h: x; out: diff(y(3), a)",
         "exactly on a discontinuity"},
        {"x' = -x + a*cos(t); periodic:; out: diff(x(1), a)", "found numerically"},
        {"x'' + (a + cos(t))*x = 0; out: diff(mu, a)", "of lyapunov"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_refused(cases[i].line, "out", 1, cases[i].fault, " ");
    assert_refused(DUFFING "out: diff(x(1), t)", "out", 12, "name of a grid parameter", "x0");
    assert_refused(DUFFING "let E: x^2; out: diff(x(1), E)", "out", 12, "real constant", "x0");
    assert_refused(DUFFING "out: diff(x(1))", "out", 1, "takes 2 arguments", "diff(x(10), k)");
}

static void test_hints(void **state)
{
    (void)state;
    assert_refused(DUFFING "out: diff(x(1), a, 2)", "out", 13, "takes 2 arguments", "diff(diff(");
    assert_refused(DUFFING "to: 9; out: max(diff(x, a))", "out", 1, "cannot contain diff",
                   "diff(max(...), k) is in general a different quantity");
    assert_refused(DUFFING "to: 9; out: max(diff(x(1), a))", "out", 1, "does not vary in time",
                   "outside the parentheses");
    assert_refused(IMPACT "to: 9; out: x(hit)", "out", 3, "unknown name", "x(first(hit))");
    assert_refused(IMPACT "to: 9; out: section(x, hit, 3)[-4]", "out", 19, "from -3 to 2",
                   "[-1] for its last");
    assert_refused(DUFFING "to: 9; out: lyapunov[2]", "out", 1, "below 2", "lyapunov[0]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_differences),
        cmocka_unit_test(test_hints),
        cmocka_unit_test(test_cascades),
        cmocka_unit_test(test_definitions_as_parameters),
        cmocka_unit_test(test_lotka_volterra),
        cmocka_unit_test(test_value_at_a_jump),
        cmocka_unit_test(test_points_without_a_derivative),
        cmocka_unit_test(test_states_are_shared),
        cmocka_unit_test(test_vanishing_derivative_keeps_its_shape),
        cmocka_unit_test(test_refusals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
