/* Where functions of time have kinks, jumps and narrow features, found from their expressions. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/text_expr.h"
#include "common/hill/drive/breaks.h"
#include <math.h>
#include <stdio.h>

#include <cmocka.h>

static const struct {
    const char *text;
    double to;
    int count;
    double t[6];
} cases[] = {
    {"cos(2*t) + t^3 - 1/(2 + sin(t)) + exp(-t/3)*tanh(t - 5)", 10, 0, {0}},
    {"sqrt(1 + (t - 5)^2) + abs(3 + cos(t)) + min(t, 11)", 10, 0, {0}},
    {"step(t - 5)", 10, 1, {5}},
    {"step(t - 0.1) - step(t - 0.3)", 10, 2, {0.1, 0.3}},
    {"abs(sin(t))", 10, 3, {M_PI, 2 * M_PI, 3 * M_PI}},
    {"asin(sin(t))", 8, 3, {M_PI_2, 3 * M_PI_2, 5 * M_PI_2}},
    {"sqrt(1 - cos(t))", 10, 1, {2 * M_PI}},
    {"atan(tan(t))", 5, 2, {M_PI_2, 3 * M_PI_2}},
    {"max(cos(t), 0.5)", 6, 2, {M_PI / 3, 5 * M_PI / 3}},
    {"mod(t, 3)", 10, 3, {3, 6, 9}},
    {"round(t/2)", 6, 3, {1, 3, 5}},
    {"max(t - 3*step(t - 4), 2)", 6, 3, {2, 4, 5}},
    {"exp(-((t - 7)/1e-9)^2)", 10, 1, {7}},
    {"1/cosh((t - 7)/1e-9)", 10, 1, {7}},
    {"1/(1 + ((t - 7)/1e-9)^2)", 10, 1, {7}},
};

/* The result must outlive the function. */
static struct expr *compile(struct function *f, const char *text)
{
    const struct expr_scope scope = {.variables = (const char *[]){"t"}, .variable_count = 1};
    struct expr *e;
    assert_int_equal(expr_compile(text, &scope, &e, NULL), 0);
    f->term = term_create(&e->graph, e->root);
    return e;
}

static void expressions_show_their_breaks(void **state)
{
    struct gauss g;
    (void)state;
    gauss_init(&g, GAUSS_MAX);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct function f = {0};
        struct breaks b;
        breaks_init(&b);
        struct expr *e = compile(&f, cases[i].text);
        (void)breaks_find(&b, &f, &g, 0, cases[i].to, NULL);
        print_message("%s\n", cases[i].text);
        assert_int_equal(b.count, cases[i].count);
        for (size_t k = 0; k < b.count; k++)
            assert_true(fabs(b.t[k] - cases[i].t[k]) <= 1e-14 * cases[i].t[k]);
        breaks_fini(&b);
        function_fini(&f);
        expr_destroy(e);
    }
}

/* Two jumps may be arbitrarily close, and a falling floor jumps a rounding after its break. */
static void irregular_jumps_take_one_segment_each(void **state)
{
    struct function f = {0};
    struct gauss g;
    struct breaks b;
    struct curve c = {0};
    (void)state;
    gauss_init(&g, GAUSS_MAX);
    breaks_init(&b);
    struct expr *e = compile(&f, "mod(floor(-10*t - sin(t/7)), 2) + mod(floor(-9.1*t), 2)/2");
    assert_int_equal(breaks_find(&b, &f, &g, 7300, 7400, NULL), 0);
    const struct curve_span span = {.from = 7300, .to = 7400, .stops = b.t, .stop_count = b.count};
    assert_int_equal(curve_build(&c, &g, function_eval, &f, &span, NULL), 0);
    assert_in_range(b.count, 1900, 1920);
    assert_int_equal(c.count, b.count + 1);
    curve_fini(&c);
    breaks_fini(&b);
    function_fini(&f);
    expr_destroy(e);
}

static void switches_know_their_inputs(void **state)
{
    const struct expr_scope scope = {.variables = (const char *[]){"t", "y"}, .variable_count = 2};
    struct expr *e;
    (void)state;
    assert_int_equal(expr_compile("-sin(y)*abs(cos(t))", &scope, &e, NULL), 0);
    struct term *term = term_create(&e->graph, e->root);
    struct term_switch *list = term_list_switches(term);
    assert_non_null(list[0].argument);
    assert_null(list[1].argument);
    assert_true(term_uses(list[0].argument, 0) && !term_uses(list[0].argument, 1));
    assert_true(fabs(term_value(list[0].argument, (double[]){2, NAN}, 0, NULL) - cos(2)) < 1e-15);
    term_destroy(list[0].argument);
    mem_free(list);
    term_destroy(term);
    expr_destroy(e);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(expressions_show_their_breaks),
        cmocka_unit_test(switches_know_their_inputs),
        cmocka_unit_test(irregular_jumps_take_one_segment_each),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
