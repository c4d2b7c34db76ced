/* model_build: the meaning of texts, the messages for wrong ones, and the limits. */
#include "tests/unit/common/model/solve.h"

#include <complex.h>
#include <pthread.h>
#include <stdio.h>

#ifdef SANITIZED
enum { STACK_BYTES = 4 << 20 }; /* frames have red zones */
#else
enum { STACK_BYTES = 192 << 10 }; /* the library promises 256 KiB; the rest is a margin */
#endif

#define OSCILLATOR "x'' + x = 0; start x: 1; start x': 0; "

static void assert_output(const char *line, double truth)
{
    struct solution s = solve(line, 1.5, 0.25);
    if (s.length != 1 || !(fabs(s.value[0] - truth) <= 1e-9 * (1 + fabs(truth))))
        fail_msg("%.300s: %.17g, expected %.17g", line, s.value[0], truth);
}

static void assert_formatted(const char *line, const char *text)
{
    struct model *m = build(line);
    struct buf out = {0};
    model_format(m, NULL, 0, &out);
    assert_string_equal(buf_text(&out), text);
    buf_fini(&out);
    model_destroy(m);
}

static void test_equations(void **state)
{
    (void)state;
    assert_output("x'''' = x; start x: 1; start x': 0; start x'': -1; start x''': 0; out: x(2)",
                  cos(2));
    assert_output("θ″[t] == −Ω²·θ(t); let Ω: a; start θ: 0; start θ′: Ω; out: θ(1)", sin(1.5));
    assert_output("-F = 2*b; let b: x''; let F: 2*x; start x: 1; start x': 0; out: b(1)", -cos(1));
    assert_output("x' = W(2*t) + W'(t); start x: 0; out: x(3)", 45);
    assert_output("x' = f(t - 1) + k(t); let f: t^2; let k: 1; start x: 0; out: x(3)", 6);
    assert_output("x' = x; start x: exp(t); from: 2; to: -1; out: x(end)", exp(-1));
    assert_output("x' = where(t > 1, sqrt(t - 1 + 1), log(2 - t)); start x: 0; out: x(4)",
                  2 * log(2) - 1 + 14.0 / 3);
    assert_output("x' = where(t == 0, 5, 1) + (x != 0); start x: 0; out: x(3)", 6);
    assert_output("i' = e*sin - mu; let e: 2; let sin: 3; let mu: 1; start i: 0; out: i(1)", 5);
}

static void test_outputs(void **state)
{
    (void)state;
    assert_output(OSCILLATOR "to: 10*a; out: x'(t[-2]) + x''(t[1])", -sin(13.5) - cos(1.5));
    assert_output(OSCILLATOR "let E: x^2 + x'^2 + t; let F: E(2); out: 2*F", 6);
    assert_output(OSCILLATOR "to: 10; out: max(x, a < t < 3) + max(a, q)", cos(1.5) + 1.5);
    assert_output(OSCILLATOR "to: 2*pi; out: mean(x > 0.5)", 1.0 / 3);
    assert_output(OSCILLATOR "to: 10; let low: x < 0 and x' > 0; out: first(low)", M_PI);
    assert_output(OSCILLATOR "to: 10; out: x'(first(x < 0)) + count(x = 0)", 2);
    assert_output(OSCILLATOR "to: 10; stop floor: x < 0; out: end + x'(end)", M_PI / 2 - 1);
    assert_output(OSCILLATOR "to: 10; when hit: x < 0; set x': -x'; out: count(hit)", 3);
    assert_output("x' = 100*x; start x: -1; out: lnabs(x(10))", 1000);
    assert_output("u' = (100 + i)*u; start u: 1; out: lnabs(u(10))", 1000);
    assert_int_equal(solve(OSCILLATOR "to: 10; out: 0*x", 1, 1).length, 11);
    assert_int_equal(solve(OSCILLATOR "to: 10; out: section(x, x' < 0, 3) - x(0)", 1, 1).length, 3);
}

static void test_complex_functions(void **state)
{
    (void)state;
    const double complex z = -1.5 + 0.25 * I;
    const struct {
        const char *text;
        double complex value;
    } cases[] = {
        {"exp(z)", cexp(z)},
        {"log(z)", clog(z)},
        {"sqrt(z)", csqrt(z)},
        {"sin(z)", csin(z)},
        {"cos(z)", ccos(z)},
        {"tan(z)", ctan(z)},
        {"sinh(z)", csinh(z)},
        {"cosh(z)", ccosh(z)},
        {"tanh(z)", ctanh(z)},
        {"sech(z)", 1 / ccosh(z)},
        {"z^5", cpow(z, 5)},
        {"z^-3", cpow(z, -3)},
        {"z^q", cpow(z, 0.25)},
        {"(-2)^z", cpow(-2, z)},
        {"2/z - z/2j", 2 / z - z / (2 * I)},
        {"-conj(z)", -conj(z)},
        {"abs(z)^4", pow(cabs(z), 4)},
        {"np.angle(z)", carg(z)},
        {"where(a > 1, z, 1)", z},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        for (int part = 0; part < 2; part++) {
            char line[200];
            snprintf(line, sizeof line, "x' = 0; let z: -a + i*q; out: %s(%s)",
                     part == 0 ? "re" : "im", cases[i].text);
            assert_output(line, part == 0 ? creal(cases[i].value) : cimag(cases[i].value));
        }
}

static size_t count_states(const char *line)
{
    struct model *m = build(line);
    size_t count = m->state_count;
    model_destroy(m);
    return count;
}

static void test_complex_variables(void **state)
{
    (void)state;
    assert_int_equal(count_states("x' = y; y' = z; z' = i*x"), 6);
    assert_int_equal(count_states("x'' = -x; start x': i"), 4);
    assert_int_equal(count_states("x' = 1; when e: t > 1; set x: 2j"), 2);
    assert_int_equal(count_states("c' = i*c*n; n' = c*conj(c) + (c + conj(c)) + 1/im(c)"), 3);
    assert_output("i*c' = a*c; start c: 1; out: im(c(2))", -sin(3));
    assert_output("u' = 1 + i*abs(u)^2*0.5*(u - t); start u: 0; out: re(u(2))", 2);
}

static void test_mass_matrices(void **state)
{
    (void)state;
    /* Rotations: every entry passes through zero. The solutions are x = t, y = 2 t, z = 3 t. */
    assert_output("cos(t)*x' - sin(t)*y' = cos(t) - 2*sin(t); sin(t)*x' + cos(t)*y' = sin(t) + "
                  "2*cos(t); start x: 0; start y: 0; out: x(7) + 10*y(7)",
                  147);
    assert_output("c*X - s*c*Y + s*s*Z = 0; s*X + c*c*Y - c*s*Z = 0; t*(s*X + c*c*Y - c*s*Z) + s*Y "
                  "+ c*Z = 0; let c: cos(t); let s: sin(t); let X: x' - 1; let Y: y' - 2; let Z: "
                  "z' - 3; start x: 0; start y: 0; start z: 0; out: x(7) + 10*y(7) + 100*z(7)",
                  7 * 321);
    assert_output("1e-20*x' + y' = 1; x' + y' = 2; start x: 0; start y: 0; out: x(1)", 1);
    model_destroy(build("step(t - 100)*x' = 1"));
    static const char *const singular[] = {
        "x' - x' = 1",
        "0.1*x' + 0.3*y' = 0; x' + 3*y' = 1",
        "cos(x)*x' + q*y' = 1; a*cos(x)*x' + q*a*y' = t",
        "x' + t*y' + z' = 0; y*x' + y' = 0; (1 + y)*x' + (t + 1)*y' + z' = 1",
        "re(c') = 1; start c: i",
    };
    for (size_t i = 0; i < sizeof singular / sizeof *singular; i++)
        assert_refused(singular[i], "equations", 0, "mass matrix is singular", "constraints");
}

static void test_model(void **state)
{
    (void)state;
    struct model *m = build("u'' = i*u; x' = 1; start u: 1; start u': 0; start x: 0; atol: 1e-9; "
                            "to: 5; let unused: max(x); stop e: x >= 2; out: x(1) + 0*x(2)");
    assert_string_equal(m->state[3].name, "im(u')");
    assert_int_equal(m->state[3].part, STATE_IM);
    assert_true(m->state[4].atol == 1e-9 && m->times.value[3] == 1.5);
    assert_true(m->event[0].stops && m->event[0].includes_zero);
    assert_int_equal(m->observable_count, 1);
    model_destroy(m);
    assert_formatted("2*x'' + c*x' = (a - q)^-2*W'(t); let c: 1/4; start x: pi; start x': -a; "
                     "when hit: x < 0; set x': -x'",
                     "x'' = ((a - q)^(-2)*W'(t) - 0.25*x')/2\n"
                     "start: t = 0, x = pi, x' = -a\n"
                     "hit: when -x > 0, x' = -x'\n");
    assert_formatted("x' = 1; start x: 0; "
                     "stop e: (x > 1 or a >= 0) and not (t < 2 and q > 0) or 3 < x <= 4",
                     "x' = 1\n"
                     "start: t = 0, x = 0\n"
                     "e: when (x - 1 > 0 or a >= 0) and (t - 2 >= 0 or -q >= 0) or "
                     "x - 3 > 0 and 4 - x >= 0, stop\n");
}

static void test_refusals(void **state)
{
    (void)state;
    static const struct {
        const char *line, *path;
        int column;
        const char *fault, *remedy;
    } cases[] = {
        {"x' + y' = 1", "equations", 0, "1 equation for 2 variables (x, y)", "for each name"},
        {"x' = 1; y = 2*x", "equations", 0, "2 equations for 1 variable", "into \"let\""},
        {"x' + y' = 1; x = y", "equation", 0, "highest derivative", "0 = ..."},
        {"dx/dt = 1", "equation", 0, "no derivative", "with primes"},
        {"x' = x; start x: 1; out: lnabs(10)", "out", 1, "not a time", "lnabs(x(10))"},
        {"x' + x", "equation", 7, "has no \"=\"", "both sides"},
        {"x' = 1 = 2", "equation", 8, "not allowed", "one \"=\""},
        {"(a*x')' = 1", "equation", 7, "not allowed", "directly after the name"},
        {"x''''' = 1", "equation", 1, "order 5; the limit is 4", "introduce a new variable"},
        {"x' = a'", "equation", 6, "it is a parameter", "\"start\""},
        {"x' = y", "equation", 6, "unknown name \"y\"", "add an equation for y'"},
        {"x'' = dx", "equation", 7, "unknown name \"dx\"", "as in x'"},
        {"x' = sni(x)", "equation", 6, "unknown function", "did you mean sin?"},
        {"x' = a(1 - x)", "equation", 6, "takes no argument", "write a*(...)"},
        {"x' = x(t - x)", "equation", 6, "variables", "x(t - tau)"},
        {"x' = x(t + 1)", "equation", 6, "is negative", "write x*(...)"},
        {"x' = x(0)", "equation", 6, "only in outputs", "without a time argument"},
        {"x' = W(i*x)", "equation", 6, "takes a real argument", "write W(x)"},
        {"x' = 1/0", "equation", 7, "must be a finite number", ""},
        {"x' = floor(i*x)", "equation", 6, "not defined for complex", "re(...)"},
        {"x' = (x > 0); start x: i", "equation", 9, "must be real", "re(...)"},
        {"x'^2 = 1", "equation", 0, "not linear", "solve the equation"},
        {"x' + sign(x') = 1", "equation", 0, "not linear", "solve the equation"},
        {"x' = b; let b: c; let c: 2*b", "let", 3, "circular", "as a number"},
        {"x' = 1; let unused: 1 +", "let", 4, "ends", ""},
        {"x' = 1; let a: 1", "let", 0, "both", "another name"},
        {"x'' = 1; start x: 0; out: x(1)", "start", 0, "condition of x' is missing", "\"x'\": 0"},
        {"y'' = -y^3; z'' = y*z; out: mu", "start", 0, "condition of y is missing", "\"y\": 0"},
        {"x' = 1; start x': 0", "start", 0, "determined", "values: x"},
        {"x'' = 1; start dx: 0", "start", 0, "not a variable", "values: x x'"},
        {"x' = 1; start x: 2*x", "start", 0, "circular", "parameters"},
        {"x' = x^2; periodic:", "start", 0, "requires a linear system", "transient"},
        {"x' = 1; to: t", "to", 1, "depend on time", "parameters"},
        {"x' = cos(t)*x; period: 3", "period", 0, "stated period", "remove"},
        {"μ' = 1; out: µ(0)", "out", 1, "unknown", "micro sign"},
        {"x' = 1; atol: -1", "atol", 0, "non-negative", "1e-12"},
        {"x' = 1; when e: x == 1", "when", 0, "must be an inequality", "two events"},
        {"x' = x^2; out: mu", "out", 1, "is nonlinear", "lyapunov"},
        {"x' = cos(t)*x; out: re(multiplier[1])", "out", 4, "below 1", "multiplier[0]"},
        {"x' = i*x; start x: 1; out: x(1)", "out", 0, "is complex", "abs(...)"},
        {OSCILLATOR "out: x'''(1)", "out", 1, "up to order 2", "lower ones"},
        {OSCILLATOR "out: x", "out", 1, "at least two times", "x(10)"},
        {OSCILLATOR "out: max(x)", "out", 1, "only one time", "\"t\""},
        {OSCILLATOR "to: 5; out: x(-1)", "out", 1, "before the initial time", "backward"},
        {OSCILLATOR "to: -5; out: x(1)", "out", 1, "the job integrates backward", "time span"},
        {OSCILLATOR "to: 5; out: x(t[11])", "out", 3, "out of range", ""},
        {OSCILLATOR "to: 5; out: max(x, t > 6)", "out", 1, "outside", "from 0 to 5"},
        {OSCILLATOR "to: 5; out: max(mean(x))", "out", 1, "does not vary", "outside"},
        {OSCILLATOR "to: 5; out: x(section(x, 1, 2))", "out", 1, "a single number", "one entry"},
        {OSCILLATOR "to: 5; out: section(x, x, 3)", "out", 12, "a condition", "section(x, "},
        {OSCILLATOR "to: 5; out: section(x, 1, 0)", "out", 15, "an integer", "section(x, "},
        {OSCILLATOR "to: 5; out: x*section(x, 1, 11)", "out", 1, "cannot combine", "section"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_refused(cases[i].line, cases[i].path, cases[i].column, cases[i].fault,
                       cases[i].remedy);
}

/* ---- limits ---- */

static void test_state_limit(void **state)
{
    (void)state;
    struct buf line = {0};
    for (int i = 0; i < 32; i++) { /* a dense mass matrix that varies */
        for (int j = 0; j < 32; j++)
            buf_printf(&line, "cos(%d*t + x%d)*x%d' + ", i * j, i, j);
        buf_printf(&line, "40*x%d' = 1; ", i);
    }
    buf_str(&line, "out: 1");
    assert_int_equal(count_states(buf_text(&line)), 32);
    for (int i = 32; i < 256; i++)
        buf_printf(&line, "; x%d' = 1", i);
    assert_int_equal(count_states(buf_text(&line)), 256);
    buf_str(&line, "; y' = 1");
    assert_refused(buf_text(&line), "equation", 0, "with more than 256 real equations",
                   "solve the equations");
    buf_fini(&line);
}

/* Every definition uses the next twice, so that the expression would have 2^CHAIN terms. */
static bool build_chain(void)
{
    enum { CHAIN = 5000, BYTES = 40 };
    struct rig *r = rig_create("x' = c0; start x: 0; to: 1; out: diff(x(1), a)");
    struct model_text *let = mem_alloc(CHAIN, sizeof *let);
    char *text = mem_alloc(CHAIN, BYTES);
    struct model *m = NULL;
    struct buf out = {0};
    for (size_t i = 0; i < CHAIN; i++) {
        char *name = text + i * BYTES, *value = name + snprintf(name, BYTES, "c%zu", i) + 1;
        snprintf(value, BYTES / 2 + 8, i + 1 < CHAIN ? "c%zu*sin(c%zu)" : "a*x", i + 1, i + 1);
        let[i] = (struct model_text){.name = name, .text = value};
    }
    r->description.let = (struct model_texts){let, CHAIN};
    bool is_built = model_build(&r->description, &m, NULL, NULL) == 0;
    if (is_built)
        model_format(m, NULL, 0, &out);
    is_built &= out.len < (size_t)CHAIN * 200;
    buf_fini(&out);
    model_destroy(m);
    mem_free(text);
    mem_free(let);
    rig_destroy(r);
    return is_built;
}

static bool build_nested(const char *open, const char *close, int depth)
{
    struct buf line = {0};
    struct model *m;
    buf_str(&line, "x' = 1; start x: 0; to: 1; index j: 40; index k: 40; index n: 1; out: ");
    for (int i = 0; i < 2 * depth + 1; i++)
        buf_str(&line, i < depth ? open : i == depth ? "a" : close);
    bool is_built = rig_build(buf_text(&line), &m, NULL) == 0;
    model_destroy(m);
    buf_fini(&line);
    return is_built;
}

#define ALL_OPERATORS "a > 0 or q > 0 and 0 < a < 1 + q*"

static void *build_deep_models(void *is_right)
{
    *(bool *)is_right =
        build_chain() && build_nested(ALL_OPERATORS "sin(", ")", 128) &&
        !build_nested(ALL_OPERATORS "sin(", ")", 129) &&
        build_nested(ALL_OPERATORS "where(a, 1, ", ")", 128) &&
        build_nested(ALL_OPERATORS "sum(", ", n)", 128) &&
        build_nested("sum(sum(x(k/40)*cos(j*k)*", ", k), j)", 40) &&
        !build_nested("sum(sum(x(k/40)*cos(j*k)*", ", k), j)", 50) &&
        build_nested("diff(", ", a)", 128) && !build_nested("max(x, t > ", ")", 1000) &&
        !build_nested(ALL_OPERATORS "argmax(", ")", 1000) &&
        !build_nested(ALL_OPERATORS "x(", ")", 1000) && !build_nested("1 if a else ", "", 1000);
    return NULL;
}

static void test_small_stack(void **state)
{
    (void)state;
    pthread_attr_t attributes;
    pthread_t thread;
    bool is_right = false;
    assert_int_equal(pthread_attr_init(&attributes), 0);
    assert_int_equal(pthread_attr_setstacksize(&attributes, STACK_BYTES), 0);
    assert_int_equal(pthread_create(&thread, &attributes, build_deep_models, &is_right), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    pthread_attr_destroy(&attributes);
    assert_true(is_right);
}

static size_t count_window_nodes(int windows)
{
    struct buf line = {0};
    buf_str(&line, "x' = 1; start x: 0; to: 100; out: count(x < -1");
    for (int i = 0; i < windows; i++)
        buf_printf(&line, " or %d.25 < x < %d.5", i, i);
    buf_str(&line, ")");
    struct model *m = build(buf_text(&line));
    const size_t count = m->graph.count;
    model_destroy(m);
    buf_fini(&line);
    return count;
}

static void test_long_condition(void **state)
{
    (void)state;
    assert_in_range(count_window_nodes(80), 1, 5 * count_window_nodes(20));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_equations),         cmocka_unit_test(test_outputs),
        cmocka_unit_test(test_complex_functions), cmocka_unit_test(test_complex_variables),
        cmocka_unit_test(test_mass_matrices),     cmocka_unit_test(test_model),
        cmocka_unit_test(test_refusals),          cmocka_unit_test(test_state_limit),
        cmocka_unit_test(test_small_stack),       cmocka_unit_test(test_long_condition),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
