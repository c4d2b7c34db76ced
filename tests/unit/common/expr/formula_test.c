/* A formula whose variables are bound gives the code, and the messages, of its text compiled with
 * those values as names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/expr/scope.h"

#include <cmocka.h>

enum { T, X, K };
static const char *const names[] = {"t", "x", "k"}, *const solutions[] = {"z"};
static const char *const without_t[] = {"", "x", "k"};
static const size_t inputs[] = {T, X};
static const double times[] = {0, 1.5, 4};

static struct expr_scope make_scope(const struct expr_name *own, size_t count)
{
    return (struct expr_scope){.variables = without_t,
                               .variable_count = 3,
                               .functions = names,
                               .function_count = 3,
                               .solutions = solutions,
                               .solution_count = 1,
                               .times = times,
                               .time_count = 3,
                               .names = {own, count}};
}

struct outcome {
    struct expr *expr;
    struct err err;
};

static void compile_both(const char *text, double k, struct outcome *direct, struct outcome *bound)
{
    const struct expr_name own[] = {{.name = "inverse", .text = "2 + 1/k"},
                                    {.name = "twice", .text = "2*inverse"},
                                    {.name = "k", .value = k}};
    const struct formula_binding binding = {.variable = K, .value = k};
    const struct formula_context context = {.input = inputs,
                                            .input_count = 2,
                                            .function = inputs,
                                            .function_count = 2,
                                            .bindings = {&binding, 1},
                                            .times = times,
                                            .time_count = 3};
    struct expr_scope scope = make_scope(own, 2);
    struct formula *f;
    *direct = *bound = (struct outcome){0};
    assert_int_equal(scope_parse(text, &scope, &f, NULL), 0);
    formula_compile(f, &context, &bound->expr, &bound->err);
    formula_destroy(f);
    scope = make_scope(own, 3);
    scope.variable_count = scope.function_count = 2;
    expr_compile(text, &scope, &direct->expr, &direct->err);
}

static void assert_same_part(struct expr_part x, struct expr_part y)
{
    assert_true(x.kind == y.kind && x.index == y.index);
    assert_true(x.value == y.value && x.rounding == y.rounding);
}

static void assert_same_code(const struct expr *x, const struct expr *y)
{
    assert_int_equal(expr_step_count(x), expr_step_count(y));
    for (size_t i = 0; i < expr_step_count(x); i++) {
        assert_string_equal(expr_step(x, i).name, expr_step(y, i).name);
        assert_same_part(expr_step(x, i).a, expr_step(y, i).a);
        assert_same_part(expr_step(x, i).b, expr_step(y, i).b);
    }
    assert_same_part(expr_result(x), expr_result(y));
    assert_int_equal(expr_solution_count(x), expr_solution_count(y));
    for (size_t i = 0; i < expr_solution_count(x); i++) {
        const struct expr_reduction *r = expr_reduction(x, i), *s = expr_reduction(y, i);
        size_t solution[2];
        double time[2];
        expr_solution(x, i, &solution[0], &time[0]);
        expr_solution(y, i, &solution[1], &time[1]);
        assert_true(solution[0] == solution[1] && time[0] == time[1] && !r == !s);
        if (r == NULL || s == NULL)
            continue;
        assert_true(r->kind == s->kind && r->from == s->from && r->to == s->to);
        assert_same_code(r->of, s->of);
    }
}

static void binding_gives_the_same_code(void **state)
{
    static const struct {
        const char *text;
        double k;
    } cases[] = {
        {"x*sin(k/3) + twice", 0.7},
        {"x^k", 2},
        {"x^k", -0.5},
        {"x^k", 2.5},
        {"where(k > 0, 1/k, x)", 0},
        {"z(k) + z(1.5) + z(t[1]) + z(t[-k*2])", 1.5},
        {"z*t + t[k]", 2},
        {"max(k*x*t, t[1] < t < 2*k) - first(x > k)", 1.7},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct outcome direct, bound;
        compile_both(cases[i].text, cases[i].k, &direct, &bound);
        assert_non_null(direct.expr);
        assert_non_null(bound.expr);
        assert_same_code(direct.expr, bound.expr);
        expr_destroy(direct.expr);
        expr_destroy(bound.expr);
    }
}

static void binding_gives_the_same_refusals(void **state)
{
    static const char *const texts[] = {"x + 1/k", "x*(1 + twice)", "z(1) + max(x*log(k))",
                                        "1 + z(t[k + 3])", "z(t[k + 0.5])"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        struct outcome direct, bound;
        compile_both(texts[i], 0, &direct, &bound);
        assert_null(direct.expr);
        assert_null(bound.expr);
        assert_string_equal(direct.err.text, bound.err.text);
        assert_string_equal(direct.err.hint, bound.err.hint);
        assert_int_equal(direct.err.column, bound.err.column);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(binding_gives_the_same_code),
                                       cmocka_unit_test(binding_gives_the_same_refusals)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
