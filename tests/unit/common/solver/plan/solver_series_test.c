/* Power series of every function that an expression may call, and the elementary functions that
 * they begin with, against libm. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/text_expr.h"
#include "common/simd/elementary.h"
#include "common/solver/taylor/tape_kernel.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define ORDER 18

/* ---- series ---- */

/* Expressions of t, smooth near 0.4 ... */
static const char *const texts[] = {
    "t",
    "3*t^2 - t/7",
    "t*sin(t) - cos(3*t)",
    "exp(sin(t))*(t + 1)",
    "1/(1 + t^2)",
    "t^5 - t^-3",
    "sqrt(1 + t)",
    "(1 + t)^2.5",
    "t^0.3",
    "(2 + t)^t",
    "abs(t)*sign(t - 9)",
    "step(t) + step(t - 9)",
    "floor(3*t)*t",
    "ceil(t)*t",
    "round(t + 0.3)*t",
    "min(t, 1 - t) + max(t, 1 - t)",
    "mod(t, 0.3)",
    "hypot(t, 1)",
    "cbrt(t)",
    "exp(2*t)",
    "exp2(t)",
    "expm1(t)",
    "log(t)",
    "log2(1 + t)",
    "log10(t^2)",
    "log1p(t)",
    "tan(t)",
    "asin(t)",
    "acos(t/2)",
    "atan(5*t)",
    "atan2(t, 1 - t)",
    "atan2(t - 1, -t)",
    "sinh(t)",
    "cosh(2*t)",
    "tanh(3*t)",
    "sech(t)",
    "asinh(t)",
    "acosh(1 + t)",
    "atanh(t)",
    "erf(t)",
    "erfc(t)",
    "asin(sin(9*t))",
    "acos(cos(9*t))",
    "atan(tan(9*t))",
    "acos(sin(9*t))",
    "sqrt(t^2)*t",
    "sin(t)/3 - (cos(t) - exp(t)/7)/0.3 + t*(sin(t)/3)",
    "3*sin(t)/(t - 2) + 0.7*sin(t)/(2 - t) + t/sqrt(2 - t)",
    "sqrt(1 + t^2)^5 - sqrt(2 - t)^-3",
    "sin(t - 1) + 2*sin(1 - t) + cos(1 - t)*tanh(1 - t)",
    "(t - 2)^3 + 3*(2 - t)^3 + (2 - t)^1.5/(2 - t)",
    "asin(sin(-9*t)) + 2*acos(-cos(9*t))",
};

static void set_switches(struct graph *g, const struct tape *t)
{
    for (int pass = 0; pass < 3; pass++) {
        tape_run_start(t);
        for (int n = 0; n < g->count; n++) {
            int is_sign = g->node[n].op == GRAPH_SIGN;
            if (!is_sign && g->node[n].op != GRAPH_FLOOR)
                continue;
            double *row = tape_row_of(t, n), *x = tape_row_of(t, g->node[n].a);
            for (int k = 0; row != NULL && k < LANES; k++)
                row[k] = is_sign ? (x[k] > 0) - (x[k] < 0) : floor(x[k]);
        }
    }
}

static int translate(struct graph *g, const struct expr_graph *from, node_id n)
{
    const struct expr_node *x = &from->node[n];
    if (x->op == NODE_TIME)
        return GRAPH_T;
    if (x->op == NODE_CONSTANT)
        return graph_rounded(g, x->value, x->rounding);
    const int first = translate(g, from, x->a);
    const int second = x->b != NODE_NONE ? translate(g, from, x->b) : first;
    return graph_apply(g, node_op_name(x->op), first, second);
}

/* The series about a time gives the value nearby. */
static void test_series(void **state)
{
    static const char *const names[] = {"t"};
    const struct expr_scope scope = {.variables = names, .variable_count = 1};
    const char *text = *state;
    struct expr *e;
    struct err err;
    struct graph g;
    struct tape_want want[64];
    size_t wanted = 0;
    assert_int_equal(expr_compile(text, &scope, &e, &err), 0);
    graph_init(&g);
    int integral = graph_input(&g, GRAPH_ENDLESS, false);
    int f = translate(&g, &e->graph, e->root);
    for (int n = 0; n < g.count; n++)
        if (g.node[n].op == GRAPH_SIGN || g.node[n].op == GRAPH_FLOOR) {
            want[wanted++] = (struct tape_want){n, TAPE_START};
            want[wanted++] = (struct tape_want){g.node[n].a, TAPE_START};
        }
    const struct tape_spec spec = {.kernel = tape_kernel_for(ISA_PORTABLE),
                                   .order = ORDER,
                                   .state = &(struct tape_state){integral, f, GRAPH_NONE},
                                   .state_count = 1,
                                   .want = want,
                                   .want_count = wanted,
                                   .time_unit = graph_constant(&g, 1)};
    struct tape *t = tape_build(&g, &spec);
    for (int k = 0; k < LANES; k++)
        tape_row_of(t, GRAPH_T)[k] = 0.401 + 0.002 * k;
    set_switches(&g, t);
    tape_run_start(t);
    tape_run_full(t);
    const double *dz = tape_row_of(t, integral);
    for (int k = 0; k < LANES; k++)
        for (double s = -0.004; s < 0.005; s += 0.004) {
            double at = 0.401 + 0.002 * k + s, sum = 0, right = expr_eval(e, &at);
            for (int i = ORDER; i > 0; i--)
                sum = sum * s + i * dz[i * LANES + k];
            if (!(fabs(sum - right) <= 4e-14 * (1 + fabs(right))))
                fail_msg("%s at %g: %.17g, not %.17g", text, at, sum, right);
        }
    tape_destroy(t);
    graph_fini(&g);
    expr_destroy(e);
}

/* ---- elementary functions ---- */

static const struct function {
    const char *name;
    elementary_fn *f;
    long double (*right)(long double);
    double from, to, units;
} functions[] = {
    {"exp", elementary_exp, expl, -700, 700, 1},  {"expm1", elementary_expm1, expm1l, -5, 5, 2},
    {"log", elementary_log, logl, 1e-3, 9, 1},    {"log1p", elementary_log1p, log1pl, -0.9, 3, 2},
    {"sinh", elementary_sinh, sinhl, -9, 9, 3},   {"cosh", elementary_cosh, coshl, -9, 9, 3},
    {"tanh", elementary_tanh, tanhl, -9, 9, 3},   {"tan", elementary_tan, tanl, -9, 9, 3},
    {"atan", elementary_atan, atanl, -9, 9, 1},   {"asin", elementary_asin, asinl, -1, 1, 3},
    {"acos", elementary_acos, acosl, -1, 1, 3},   {"asinh", elementary_asinh, asinhl, -9, 9, 3},
    {"acosh", elementary_acosh, acoshl, 1, 9, 3}, {"atanh", elementary_atanh, atanhl, -1, 1, 3},
    {"erf", elementary_erf, erfl, -5, 5, 12},     {"erfc", elementary_erfc, erfcl, -3, 20, 32},
};

static void test_functions(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof functions / sizeof *functions; i++) {
        const struct function *f = &functions[i];
        for (int k = 1; k < 5000; k++) {
            double x = f->from + (f->to - f->from) * k / 5000, value;
            f->f(1, &x, &value);
            long double right = f->right(x);
            if (!(fabsl(value - right) <= f->units * 0x1p-52L * fabsl(right)))
                fail_msg("%s(%.17g) = %.17g, not %.17Lg", f->name, x, value, right);
        }
    }
}

static void test_power(void **state)
{
    (void)state;
    for (int i = 1; i < 100; i++)
        for (int k = -50; k < 50; k++) {
            double x = 0.37 * i, y = 0.173 * k, value;
            elementary_power(1, &x, &y, &value);
            long double right = powl(x, y);
            assert_true(fabsl(value - right) <= 0x1p-50L * right);
        }
    double x[] = {0, 0, -2, -2, 5}, y[] = {1.5, -1, 3, 0.5, 0}, value[5];
    elementary_power(5, x, y, value);
    assert_true(value[0] == 0 && value[1] == INFINITY && value[2] == -8 && isnan(value[3]));
    assert_true(value[4] == 1);
}

#define COUNT (sizeof texts / sizeof *texts)

int main(void)
{
    struct CMUnitTest tests[COUNT + 2] = {cmocka_unit_test(test_functions),
                                          cmocka_unit_test(test_power)};
    for (size_t i = 0; i < COUNT; i++)
        tests[2 + i] = (struct CMUnitTest){.name = texts[i],
                                           .test_func = test_series,
                                           .initial_state = (void *)(uintptr_t)texts[i]};
    return _cmocka_run_group_tests("series", tests, COUNT + 2, NULL, NULL);
}
