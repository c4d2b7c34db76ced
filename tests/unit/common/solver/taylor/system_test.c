/* The Taylor method for systems against solutions in closed form. Systems are written as
 * tests/unit/common/model/rig.h describes; each has one output, which is a single observable. */
#include "common/solver/taylor/integrator/method.h"

#include "common/base/buf.h"
#include "tests/unit/common/model/rig.h"
#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

/* Both are 0, 1, 0 at 0, 1, 3, and linear between. */
static double breakpoints[] = {0, 1, 3}, coefficients[] = {0, 1, 1, -0.5};
static const struct model_table tables[] = {
    {"W", 2, 2, breakpoints, coefficients, .outside = TABLE_CONSTANT},
    {"Bounded", 2, 2, breakpoints, coefficients, .outside = TABLE_ERROR},
};

struct solution {
    struct model *model;
    struct point_table points;
    const double *value, *error; /* of the output, by point */
};

static struct model *build_model(const char *system)
{
    struct rig *rig = rig_create(system);
    struct model *m;
    struct err err;
    rig->description.table = tables;
    rig->description.table_count = sizeof tables / sizeof *tables;
    rig->description.tolerance = 1e-9;
    if (model_build(&rig->description, &m, NULL, &err) != 0)
        fail_msg("%s: %s", system, err.text);
    rig_destroy(rig);
    return m;
}

/* Both parameters, a and q, take the given values. */
static struct solution solve_points(const char *system, const double *a, size_t count, enum isa isa,
                                    bool is_alone)
{
    struct solution s = {.model = build_model(system)};
    const struct model_axis axis[] = {{a, count}, {a, count}};
    const struct model_problem problem = {s.model, axis, .integrator = &taylor_method};
    void *shared;
    assert_int_equal(taylor_method.setup(&problem, &shared, NULL), 0);
    void *workspace = taylor_method.workspace_create(shared, isa);
    point_table_init(&s.points, s.model, count);
    point_table_reset(&s.points, count);
    s.points.is_alone = is_alone;
    for (size_t i = 0; i < s.model->parameter_count; i++)
        memcpy(s.points.parameter[i], a, count * sizeof *a);
    assert_int_equal(taylor_method.solve(workspace, &s.points, &(struct progress){0}), 0);
    taylor_method.workspace_destroy(workspace);
    taylor_method.destroy(shared);
    const struct expr_node *output = &s.model->graph.node[s.model->output[0].node];
    assert_int_equal(output->op, NODE_OBSERVABLE);
    s.value = s.points.observed[output->index].value;
    s.error = s.points.observed[output->index].error;
    return s;
}

static struct solution solve_many(const char *system, const double *a, size_t count, enum isa isa)
{
    return solve_points(system, a, count, isa, false);
}

/* At a = 2. A point that is alone takes implicit steps sooner. */
static struct solution solve_one(const char *system, bool is_alone)
{
    return solve_points(system, &(double){2}, 1, isa_default(), is_alone);
}

static struct solution solve(const char *system)
{
    return solve_one(system, false);
}

static void release(struct solution *s)
{
    point_table_fini(&s->points);
    model_destroy(s->model);
}

/* The stated error covers the true one, and is at most `useful`. */
static void expect(const char *system, double exact, double useful)
{
    for (int is_alone = 0; is_alone < 2; is_alone++) {
        struct solution s = solve_one(system, is_alone);
        if (!(fabs(*s.value - exact) <= *s.error + 0x1p-52 * fabs(exact) && *s.error <= useful))
            fail_msg("%s gives %.17g +- %.3g%s, not %.17g within %.3g %s", system, *s.value,
                     *s.error, is_alone ? " alone" : "", exact, useful, s.points.reason);
        release(&s);
    }
}

static void expect_failure(const char *system, const char *reason)
{
    for (int is_alone = 0; is_alone < 2; is_alone++) {
        struct solution s = solve_one(system, is_alone);
        if (!s.points.has_failed[0] || !isnan(*s.value) || strstr(s.points.reason, reason) == NULL)
            fail_msg("%s gives %g +- %g, and \"%s\"", system, *s.value, *s.error, s.points.reason);
        release(&s);
    }
}

static void expect_infinite_error(const char *system)
{
    for (int is_alone = 0; is_alone < 2; is_alone++) {
        struct solution s = solve_one(system, is_alone);
        assert_false(s.points.has_failed[0]);
        assert_true(s.points.is_limited[0]);
        assert_true(isinf(*s.error));
        release(&s);
    }
}

#define OSCILLATOR "x'' = -a^2*x; start x: 1; start x': 0; "
#define FROM_REST  "; start x: 0; start x': 0; "
#define BALL       "x'' = -2; start x: 1; start x': 0; when hit: x < 0; set x': -0.5*x'; "

static void test_smooth_systems(void **state)
{
    (void)state;
    expect(OSCILLATOR "out: x(50)", cos(100), 1e-9);
    expect(OSCILLATOR "from: 3; to: -7; out: x(-7)", cos(20), 1e-9);
    expect("x' = x; start x: a; to: 1; out: x(0)", 2, 1e-14);
    expect("x' = a*x*(1 - x); start x: 0.125; out: x(3)", 1 / (1 + 7 * exp(-6)), 1e-9);
    /* The period of this pendulum is 4 K(1/2). Its error grows with the square of time. */
    expect("x'' = -sin(x); start x: pi/2; start x': 0; out: x(4001*1.8540746773013719)", 0, 1e-5);
}

#define LOGISTIC "x' = a*x*(1 - x); start x: 0.125; to: 3; out: "

/* A single point may end on a short step, which is accurate without a correction. */
static void test_dense_output_is_corrected(void **state)
{
    (void)state;
    double a[64];
    for (size_t i = 0; i < 64; i++)
        a[i] = 1 + (double)i / 32;
    struct solution s[] = {solve_many(LOGISTIC "x(3)", a, 64, isa_default()),
                           solve_many(LOGISTIC "mean(x*(1 - x))", a, 64, isa_default())};
    for (size_t i = 0; i < 64; i++) {
        double end = 1 / (1 + 7 * exp(-3 * a[i]));
        assert_true(fabs(s[0].value[i] - end) < fmin(s[0].error[i], 2e-13));
        assert_true(fabs(s[1].value[i] - (end - 0.125) / (3 * a[i])) < fmin(s[1].error[i], 1e-13));
    }
    release(&s[0]);
    release(&s[1]);
}

/* A pendulum that starts near its top amplifies the errors of its first steps. */
static void test_sensitive_points_are_repeated(void **state)
{
    (void)state;
    double a[48];
    for (size_t i = 0; i < 48; i++)
        a[i] = 1 + (double)i / 32;
    struct solution s = solve_many("x'' = -sin(x); start x: pi - 10^(-a); start x': 0; out: x(30)",
                                   a, 48, isa_default());
    for (size_t i = 0; i < 48; i++)
        assert_false(s.points.is_limited[i]);
    release(&s);
}

/* The rows of a polynomial end where those of other series go on. */
static void test_polynomial_rates(void **state)
{
    (void)state;
    expect("x' = a; y' = t^2; z' = t^3 + x; start x: 0; start y: 0; start z: 0; out: z(3)",
           81.0 / 4 + 9, 1e-12);
    expect("x'' = t^2 - x; start x: -1; start x': 0; out: x(10)", 98 + cos(10), 1e-8);
    expect("x'' = a*t^4; start x: 1; start x': 0; out: x(2)", 1 + 64.0 / 15, 1e-12);
}

static void test_each_variable_has_its_own_scale(void **state)
{
    (void)state;
    expect("x' = -a*x; start x: 1; out: x(200)", exp(-400), 1e-7 * exp(-400));
    expect("x'' = -1e36*x; start x: 1e-30; start x': 0; out: x(2e-17)", 1e-30 * cos(20), 1e-39);
    expect("x' = -300*sin(t)*x; start x: 1; out: x(2*pi)", 1, 1e-7);
    expect("x' = -350*sin(t)*x; start x: 1; out: x(2*pi)", 1, INFINITY); /* it passes 1e-304 */
    expect("x' = a*x; start x: 1; out: lnabs(x(1000))", 2000, 1e-6);
    expect("x' = -a*x; start x: 1; out: lnabs(x(5000))", -10000, 1e-6);
    expect("x' = -a*x; start x: 1; out: x(500)", 0, 1e-250);
}

static void test_features_that_a_series_hides(void **state)
{
    (void)state;
    expect("x' = t^30; start x: 0; out: x(1)", 1.0 / 31, 1e-9);
    expect("x' = sin(t)^30; start x: 0; out: x(100*pi)", 100 * M_PI * 155117520 / 0x1p30, 1e-6);
    expect("x' = exp(-(t - 500)^2); start x: 0; out: x(1000)", sqrt(M_PI), 1e-8);
    expect("x' = sech(t - 2000); start x: 0; out: x(4000)", M_PI, 1e-8);
}

/* A chain of first-order decays from x0 = 1 has x_k = t^k exp(-t) / k!. */
/* The mean of sin(t)^n is the product of (j - 1) / j over the even j up to n. */
static void test_pulses_of_high_powers(void **state)
{
    static const int exponents[] = {8, 16, 40, 600, 1998, 2002};
    (void)state;
    for (size_t i = 0; i < sizeof exponents / sizeof *exponents; i++) {
        const int n = exponents[i];
        long double mean = 1;
        char system[120];
        for (int j = 2; j <= n; j += 2)
            mean *= (j - 1.0L) / j;
        snprintf(system, sizeof system, "x' = sin(pi*t)^%d; start x: 1; out: x(7)", n);
        expect(system, (double)(1 + 7 * mean), 1e-8);
        snprintf(system, sizeof system, "x' = abs(sin(pi*t))^(%d*a); start x: 1; out: x(7)", n / 2);
        expect(system, (double)(1 + 7 * mean), 1e-8);
        snprintf(system, sizeof system,
                 "x' = sin(pi*y)^%d; y' = 1; start x: 1; start y: 0; out: x(7)", n);
        expect(system, (double)(1 + 7 * mean), 1e-8);
    }
    expect("x' = 1e50*(0.1*cos(pi*t))^50; start x: 0; out: x(100)", 11.227517265921705, 1e-7);
}

static void test_series_with_gaps(void **state)
{
    static const char *const start[] = {"0", "1e-9", "1e-100"};
    (void)state;
    for (size_t i = 0; i < sizeof start / sizeof *start; i++)
        for (int n = 3; n <= 20; n++) {
            char system[80];
            snprintf(system, sizeof system, "x' = 1 - x^%d; start x: %s; out: x(1000)", n,
                     start[i]);
            expect(system, 1, 1e-8);
        }
    expect("x'' = -x^13; start x: 0; start x': 1; to: 100; out: max(x)", pow(7, 1.0 / 14), 1e-8);
}

static void test_chain_of_32_states(void **state)
{
    struct buf text = {0};
    (void)state;
    buf_str(&text, "x0' = -x0; start x0: 1; out: x31(30)");
    for (int i = 1; i < 32; i++)
        buf_printf(&text, "; x%d' = x%d - x%d; start x%d: 0", i, i - 1, i, i);
    expect(buf_text(&text), (double)(powl(30, 31) * expl(-30) / tgammal(32)), 1e-10);
    buf_fini(&text);
}

static void test_singular_series(void **state)
{
    (void)state;
    expect("x' = -x; start x: 1; to: 400; out: mean((x^2)^0.3)", 1.0 / 240, 1e-9);
    for (int n = 1; n <= 20; n++) {
        char system[120];
        snprintf(system, sizeof system,
                 "x'' = -x; start x: 0; start x': %d; to: 5; out: mean(sqrt(max(x, 0))^2)", n);
        expect(system, 0.4 * n, 1e-7);
    }
    expect("x' = 1e-18/sqrt(x); start x: 1e-25; out: x(1e17)", cbrt(0.15 * 0.15), 1e-10);
    expect("x' = sqrt(t); start x: 0; out: x(9)", 18, 1e-7);
    expect("x' = -x + sqrt(y); y' = 0; start x: 1; start y: 0; out: x(1)", exp(-1), 1e-9);
    expect("x'' = -max(x, 0)^1.5; start x: -1; start x': 1; out: x'(10)", -1, 1e-7);
    expect("x' = 1 - x*hypot(x, y); y' = -y*hypot(x, y); start x: 0; start y: 0; out: x(2)",
           tanh(2), 1e-8);
    expect("x'' = -x + 1e-30*abs(x')^0.5; start x: 1; start x': 0; out: x(20)", cos(20), 1e-8);
    expect("x' = where(t > 1, log(t - 0.5), 0); start x: 0; out: x(1.5)", 0.5 * log(2) - 0.5, 1e-9);
}

static void test_switches(void **state)
{
    (void)state;
    expect("x' = step(t - 1.25); start x: 0; out: x(3)", 1.75, 1e-12);
    expect("x' = abs(sign(t)); start x: 0; out: x(2)", 2, 1e-12);
    expect("x' = where(t == 0, 5, 1); start x: 0; out: x(2)", 2, 1e-12);
    expect("x' = abs(floor(t - 2)); start x: 0; out: x(4)", 4, 1e-12);
    expect("x' = floor(t); start x: 0; out: x(10.5)", 50, 1e-10);
    expect("x'' = -sign(x); start x: 0; start x': 1; out: x(41)", 0.5, 1e-9);
    expect("x'' = -sign(x)" FROM_REST "out: x(5)", 0, 1e-12);
    expect("x'' = -x - 3*max(x, 0); start x: 0; start x': 1; out: x(15*pi + pi/4)", 0.5, 1e-9);
}

static void test_sliding(void **state)
{
    (void)state;
    expect("x'' = -x - 0.5*sign(x'); start x: 3.25; start x': 0; out: x(30)", -0.25, 1e-9);
    expect("x'' = -x - a*sign(x'); start x: 1; start x': 0; out: x(30)", 1, 1e-9);
    expect("x'' = t - where(x' > 0, a, -a)" FROM_REST "out: x(5)", 4.5, 1e-9);
    expect("x'' = -sign(x') - 0.25*sign(y'); y'' = t/4 - a*sign(y')" FROM_REST
           "start y: 0; start y': 0; out: y(11)",
           27.0 / 24, 1e-9);
    expect("x' = 0.5 - x/abs(x); start x: 1; out: x(4)", 0, 1e-12);
    expect("x' = 0.5 - sign(x); start x: 1; to: 4; out: mean(x')", -0.25, 1e-12);
    expect("x' = where(x > 0, -1, 2); start x: 1; to: 3; out: max(x')", 0, 1e-12);
    expect("x' = -a*sign(x - sin(t)); start x: 1; out: x(9)", sin(9), 1e-8);
}

static void test_tables(void **state)
{
    (void)state;
    expect("x' = W(t); start x: 0; from: -1; to: 5; out: x(5)", 1.5, 1e-12);
    expect("x' = W(3 - a*t); start x: 0; out: x(1)", 0.5, 1e-12);
    expect("x' = Bounded(t); start x: 0; from: 3; to: 0; out: x(0)", -1.5, 1e-12);
    expect_failure("x' = Bounded(a*t); start x: 0; out: x(4)",
                   "outside its time range when t = 1.5");
}

static void test_events(void **state)
{
    (void)state;
    expect(BALL "out: x(2.25)", 0.0625, 1e-11);
    expect("x'' = -x; start x: 0; start x': 1; stop hit: x > 0.5; to: 9; out: end", M_PI / 6, 1e-9);
    expect("x' = 1; start x: 1; stop hit: x > 0.5; to: 9; out: end", 0, 1e-15);
    expect("x' = a; start x: 0; when hit: x > 1; set x: 0; out: x(10.25)", 0.5, 1e-11);
    expect("x' = 1; start x: 0; when back: x > 1.5; set x: 0; when twin: x >= 1.5; to: 10; "
           "out: count(twin)",
           6, 0);
    expect("x' = 0; start x: 1; when one: t > 1; set x: x + 1; when two: t > 1; set x: 3*x; "
           "out: x(2)",
           6, 1e-13);
    expect_failure(BALL "out: x(9)", "infinitely often");
    expect_infinite_error(
        "x'' = -x; start x: 0; start x': 1; when graze: x > 1; set x': 5; out: x(3)");
}

/* The references of ROBER, OREGO and HIRES are those of the Test Set for IVP Solvers (F. Mazzia, C.
 * Magherini, 2008). */
static void test_stiff_systems(void **state)
{
    (void)state;
    expect("x' = -0.04*x + 1e4*y*z; y' = 0.04*x - 1e4*y*z - 3e7*y^2; z' = 3e7*y^2; "
           "start x: 1; start y: 0; start z: 0; out: x(1e11)",
           0.2083340149701255e-7, 1e-11);
    expect("x' = 77.27*(y + x*(1 - 8.375e-6*x - y)); y' = (z - (1 + x)*y)/77.27; "
           "z' = 0.161*(x - z); start x: 1; start y: 2; start z: 3; out: z(360)",
           132.0554942846706, 1e-5);
    expect("y1' = -1.71*y1 + 0.43*y2 + 8.32*y3 + 0.0007; y2' = 1.71*y1 - 8.75*y2; "
           "y3' = -10.03*y3 + 0.43*y4 + 0.035*y5; y4' = 8.32*y2 + 1.71*y3 - 1.12*y4; "
           "y5' = -1.745*y5 + 0.43*y6 + 0.43*y7; "
           "y6' = -280*y6*y8 + 0.69*y4 + 1.71*y5 - 0.43*y6 + 0.69*y7; "
           "y7' = 280*y6*y8 - 1.81*y7; y8' = -280*y6*y8 + 1.81*y7; start y1: 1; start y2: 0; "
           "start y3: 0; start y4: 0; start y5: 0; start y6: 0; start y7: 0; start y8: 0.0057; "
           "out: y1(321.8122)",
           0.7371312573325668e-3, 1e-11);
}

static void test_stiff_systems_with_other_features(void **state)
{
    (void)state;
    expect("x'' = -0.1*x' - sin(x); start x: 7; start x': 0; out: x(1e12)", 2 * M_PI, 1e-9);
    expect("x' = 1e9*(abs(sin(t)) - x); y' = x; start x: 0; start y: 0; out: y(10*pi)", 20, 1e-7);
    expect(
        "x' = 1e8*(1 + exp(-1e4*(t - 50)^2) - x); y' = x - 1; start x: 1; start y: 0; out: y(100)",
        sqrt(M_PI) / 100, 1e-8);
    expect("x' = 1e9*(sin(t) - x); start x: 0; stop low: x < -0.5; to: 9; out: end",
           7 * M_PI / 6 + 1e-9, 1e-8);
    expect("x' = 1e9*(sin(t) - x); start x: 0; to: 4*pi; out: mean(x^2)", 0.5, 1e-8);
    expect("x' = 1e9*(sin(t) - x); start x: 0; to: 9; out: max(x)", 1, 1e-8);
}

/* The times of the nodes are rounded. That matters only as far as the equations depend on time. */
static void test_stiff_systems_at_late_times(void **state)
{
    (void)state;
    expect("x' = 1e6*(cos(y) - x); y' = 1; z' = x; start x: 1; start y: 0; start z: 0; "
           "from: 1e6; to: 1e6 + 10; out: z(1e6 + 10)",
           (sin(10) + 1e-6 * (1 - cos(10))) / (1 + 1e-12), 1e-9);
    expect("x' = 1e6*(cos(t) - x); start x: 1; from: 1e6; to: 1e6 + 10; out: x(1e6 + 10)",
           (cos(1e6 + 10) + 1e-6 * sin(1e6 + 10)) / (1 + 1e-12), 1e-7);
    /* A diode: the argument of exp is little more than rounding errors. */
    expect("x' = 1e7*(exp(20*(sin(t) - x)) - 1) + cos(t); start x: sin(1000); from: 1000; "
           "to: 1003; out: x(1003)",
           sin(1003), 1e-9);
}

static void test_decays_faster_than_time_resolves(void **state)
{
    (void)state;
    expect("x' = step(sin(t/1e4)) - 1e13*x; y' = 1e13*x; start x: 0; start y: 0; out: y(4e4*pi)",
           2e4 * M_PI, 1e-5);
    expect("x' = 1e10*(sin(t) - x); start x: 5; from: 1e7; to: 1e7 + 3; out: x(1e7 + 3)",
           sin(1e7 + 3) - 1e-10 * cos(1e7 + 3), 1e-6);
    expect("x' = 1e12*step(t - 1e6)*(2 - x); start x: 1; out: x(2e6)", 2, 1e-9);
    expect_failure("x' = 1e13*(y - x); y' = 1e-6*y^2; start x: 1; start y: 1; out: x(2e6)",
                   "cannot be continued");
}

/* Michaelis-Menten kinetics stop at 0, just before a pole that is weaker than the tolerance. */
static void test_weak_poles(void **state)
{
    (void)state;
    expect("x' = -x/(1e-14 + x); start x: 1; out: x(3)", 0, 1e-12);
    expect("x' = -y*x/(1e-13 + x); y' = 1e8*(1 - y); start x: 1; start y: 1; out: x(3)", 0, 1e-12);
    expect("x' = y*sin(t)/t; y' = 1e8*(1 - y); start x: 0; start y: 1; from: -1; to: 1; out: x(1)",
           2 * 0.94608307036718301, 1e-9);
}

static void test_signals_without_a_value(void **state)
{
    (void)state;
    expect("x' = 1; start x: -1; to: 5; out: mean(sqrt(x), t > 2)", 14.0 / 9, 1e-9);
    expect("x' = 1e9*(t - 1 - x) + 1; start x: -1; to: 5; out: mean(sqrt(x), t > 2)", 14.0 / 9,
           1e-9);
    struct solution s =
        solve("x'' = -x; start x: 0; start x': 1e4; to: 9; out: mean(exp(x), t > 2)");
    assert_true(isinf(*s.value));
    release(&s);
    s = solve("x' = -1; start x: 1; to: 5; out: mean(sqrt(x), t > 2)");
    assert_true(isnan(*s.value));
    release(&s);
}

static void test_lyapunov_exponent_of_a_decay(void **state)
{
    (void)state;
    expect("x' = -a*x + sin(t); start x: 1; to: 50; out: lyapunov(t > 10)", -2, 1e-3);
    /* On an equilibrium the steps are implicit. This is the real part of its complex eigenvalues.
     */
    expect("x' = 10*(y - x); y' = x*(10 - z) - y; z' = x*y - 8/3*z; start x: 1; start y: 1; "
           "start z: 1; to: 500; out: lyapunov(t > 50)",
           -0.5955, 0.02);
    expect("x' = -1e6*(x - y); y' = 1 - y; start x: 1; start y: 1; to: 500; out: lyapunov(t > 50)",
           -1, 0.02);
}

static void test_failures_name_their_cause(void **state)
{
    (void)state;
    expect_failure("x' = x^2; start x: 1; out: x(2)", "cannot be continued beyond t = 1");
    expect_failure("x' = 1/(1 - t); start x: 1; out: x(2)", "cannot be continued beyond t = 1");
    expect_failure("x' = log(x); start x: -a; out: x(2)", "not a finite number at t = 0");
    expect_failure("x' = 1e-18/sqrt(x); start x: 1e-45; out: x(1e17)", "too fast at t = 0");
    expect_failure("x' = 1; start x: log(-a); out: x(2)", "initial condition of x");
    expect_failure(OSCILLATOR "out: x(1e12)", "steps");
}

/* The rebound is smaller than the rounding error of the impact, or there is none. */
static void test_inelastic_ball_does_not_pass_the_floor(void **state)
{
    (void)state;
#define FALL "x'' = -1; start x: 1; start x': 0; out: x(20); "
    expect_failure(FALL "when hit: x < 0; set x': -1e-8*x'", "infinitely often");
    expect_failure(FALL "when hit: x < 0; set x': 0", "infinitely often");
    expect_failure(FALL "when hit: x < 0.1; set x': 0; set x: 0.1", "infinitely often");
    expect(FALL "when hit: x < 0; set x': 0.5*x'", sqrt(2) * 10 - 200, 1e-8);
}

/* Near a floor far from 0 the height of a rebound is rounded, which can keep the ball bouncing. */
static void test_impacts_accumulate_on_any_floor(void **state)
{
    static const double floors[] = {-1, 0.3, 7, 1e3, -1e6}, restitutions[] = {0.5, 0.9, 0.99};
    (void)state;
    for (size_t i = 0; i < sizeof floors / sizeof *floors; i++)
        for (size_t j = 0; j < sizeof restitutions / sizeof *restitutions; j++) {
            char text[200];
            snprintf(text, sizeof text,
                     "x'' = -1; start x: %g + 1e-3; start x': 0; out: x(10); when hit: x < %g; "
                     "set x': -%g*x'",
                     floors[i], floors[i], restitutions[j]);
            expect_failure(text, "infinitely often");
        }
}

static void test_overflow(void **state)
{
    struct solution s = solve("x' = a*x; start x: 1; out: x(1000)");
    (void)state;
    assert_false(s.points.has_failed[0]);
    assert_true(isinf(*s.value));
    release(&s);
}

/* Without its drive the chaotic motion comes to rest in one of two wells. */
static void test_error_stays_infinite_after_transient_chaos(void **state)
{
    (void)state;
    expect_infinite_error("x'' = x - x^3 - 0.25*x' + 0.4*cos(t)*step(600 - t); start x: 0.5; "
                          "start x': 0; out: x(1200)");
}

/* Neither the other lanes, nor their number, nor the instruction set changes a bit. */
static void expect_same_bits(const char *system)
{
    enum { COUNT = 45 };
    double a[COUNT];
    for (size_t i = 0; i < COUNT; i++)
        a[i] = 0.1 + 0.07 * (double)i;
    struct solution all = solve_many(system, a, COUNT, isa_default());
    for (size_t i = 5; i < COUNT; i += 7) {
        enum isa isa = isa_is_supported(i % ISA_COUNT) ? i % ISA_COUNT : ISA_PORTABLE;
        size_t count = i % 2 != 0 ? 1 : COUNT - i;
        struct solution some = solve_many(system, a + i, count, isa);
        assert_memory_equal(some.value, all.value + i, count * sizeof(double));
        assert_memory_equal(some.error, all.error + i, count * sizeof(double));
        release(&some);
    }
    assert_string_equal(all.points.reason, "");
    release(&all);
}

static void test_bits_depend_on_the_point_alone(void **state)
{
    (void)state;
    expect_same_bits("x' = 10*(y - x); y' = x*(10*a - z) - y; z' = x*y - 8/3*z; "
                     "start x: 1; start y: 1; start z: 1; out: x(40)");
    expect_same_bits("x'' = -sin(x) + a*(y - x) - 0.1*sign(x'); y'' = x - y + u; "
                     "u'' = -u*abs(u) + W(t/9); start x: 1; start x': 0; start y: 0; start y': 0; "
                     "start u: a; start u': 0; when wall: y > 0.5; set y': -y'; out: y(30)");
    expect_same_bits("x'' = -(a + cos(y))*x; y'' = -a*sin(y); start x: 1; start x': 0; "
                     "start y: 2; start y': 0; to: 90; out: max(x)");
    expect_same_bits("x' = W(1.5 + sin(40*a)*t) - x*W(t/4); start x: 0; out: x(9)");
    expect_same_bits("x'' = 100*a*(1 - x^2)*x' - x; start x: 2; start x': 0; out: x(100)");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_smooth_systems),
        cmocka_unit_test(test_dense_output_is_corrected),
        cmocka_unit_test(test_sensitive_points_are_repeated),
        cmocka_unit_test(test_polynomial_rates),
        cmocka_unit_test(test_each_variable_has_its_own_scale),
        cmocka_unit_test(test_features_that_a_series_hides),
        cmocka_unit_test(test_pulses_of_high_powers),
        cmocka_unit_test(test_series_with_gaps),
        cmocka_unit_test(test_chain_of_32_states),
        cmocka_unit_test(test_singular_series),
        cmocka_unit_test(test_switches),
        cmocka_unit_test(test_sliding),
        cmocka_unit_test(test_tables),
        cmocka_unit_test(test_events),
        cmocka_unit_test(test_stiff_systems),
        cmocka_unit_test(test_stiff_systems_with_other_features),
        cmocka_unit_test(test_stiff_systems_at_late_times),
        cmocka_unit_test(test_decays_faster_than_time_resolves),
        cmocka_unit_test(test_weak_poles),
        cmocka_unit_test(test_signals_without_a_value),
        cmocka_unit_test(test_lyapunov_exponent_of_a_decay),
        cmocka_unit_test(test_failures_name_their_cause),
        cmocka_unit_test(test_inelastic_ball_does_not_pass_the_floor),
        cmocka_unit_test(test_overflow),
        cmocka_unit_test(test_impacts_accumulate_on_any_floor),
        cmocka_unit_test(test_error_stays_infinite_after_transient_chaos),
        cmocka_unit_test(test_bits_depend_on_the_point_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
