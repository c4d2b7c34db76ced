/* common/expr: what functions of time come down to, as in max(abs(z)) or first(z > 1, t > 300). */
#include "tests/unit/common/expr_rig.h"

static const char *const functions[] = {"t", "z", "dz"};
static const struct expr_scope reducing = {.variables = variables,
                                           .variable_count = 2,
                                           .functions = functions,
                                           .function_count = 3,
                                           .solutions = solutions,
                                           .solution_count = 2,
                                           .times = times,
                                           .time_count = TIMES};

static void test_what_is_reduced(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        enum expr_reduction_kind kind;
        int is_passage;
        double from, to, value; /* of the function at t = 2, z = 3, z' = 5 */
    } cases[] = {
        {"max(abs(-z))", EXPR_MAX, 0, -INFINITY, INFINITY, 3},
        {"min(max(z, dz))", EXPR_MIN, 0, -INFINITY, INFINITY, 5},
        {"mean(z*dz, t > 7)", EXPR_MEAN, 0, 7, INFINITY, 15},
        {"first(z > 1.25)", EXPR_FIRST, 0, -INFINITY, INFINITY, 1.75},
        {"last(z <= t + 2, 3 < t)", EXPR_LAST, 0, 3, INFINITY, 1},
        {"count(dz = t, t[2] <= t < 10/2)", EXPR_COUNT, 1, 0.1, 5, 3},
        {"count(dz == t, 5 >= t > 1)", EXPR_COUNT, 1, 1, 5, 3},
        {"mean(z > 1)", EXPR_MEAN, 0, -INFINITY, INFINITY, 1},
        {"first(1 < z < 4 or dz < 0, t ≥ 1)", EXPR_FIRST, 0, 1, INFINITY, 1},
        {"max(max(z(t), where(z > 1, 7, 0)))", EXPR_MAX, 0, -INFINITY, INFINITY, 7},
        {"max(t*z, t < 4)", EXPR_MAX, 0, -INFINITY, 4, 6},
    };
    const double in[] = {2, 3, 5};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct expr *e = compile(cases[i].text, &reducing);
        const struct expr_reduction *r = expr_reduction(e, 0);
        assert_int_equal(expr_solution_count(e), 1);
        assert_non_null(r);
        assert_int_equal(r->kind, cases[i].kind);
        assert_int_equal(r->is_passage, cases[i].is_passage);
        assert_true(r->from == cases[i].from && r->to == cases[i].to);
        assert_true(expr_eval(r->of, in) == cases[i].value);
        expr_destroy(e);
    }
}

static void test_side_by_side(void **state)
{
    (void)state;
    struct expr *e = compile("max(z) - a*mean(z) + z(1) + max(a, q)", &reducing);
    const double in[] = {2, 7, 100, 10, 1000};
    assert_int_equal(expr_solution_count(e), 3);
    assert_non_null(expr_reduction(e, 0));
    assert_non_null(expr_reduction(e, 1));
    assert_null(expr_reduction(e, 2));
    assert_true(expr_eval(e, in) == 100 - 20 + 1000 + 7);
    expr_destroy(e);
}

static void test_refusals(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        int column;
        const char *says, *hint;
    } cases[] = {
        {"max(max(z) - z)", 5, "\"max\" cannot be used inside \"max\"",
         "apply each function to the solution separately, as in max(z) - mean(z)"},
        {"first(z)", 1, "the argument of \"first\" must be a condition",
         "for example, write first(z > 1)"},
        {"first(z = 0 and dz > 0)", 1,
         "the condition in \"first\" cannot combine an equality with another comparison",
         "use only inequalities, or a single equality"},
        {"count(z = 0, z > 1)", 14,
         "this argument must be a time window, which compares t with numbers",
         "for example, write t > 300, or 10 < t < 20"},
        {"max(z*z(3))", 7,
         "\"max\" is computed over all times, so inside it \"z\" must be written without a time "
         "argument",
         "write just z; a value at one time, such as z(1), is allowed only outside max(...)"},
        {"max(z", 4, "this \"(\" is never closed", "add the closing \")\""},
        {"z(max(z))", 3, "the time argument must be a constant, so it cannot contain \"max\"",
         "write a number, or t[k] for the output time with index k"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct expr *e;
        struct err err = {0};
        assert_int_equal(expr_compile(cases[i].text, &reducing, &e, &err), -1);
        assert_string_equal(err.text, cases[i].says);
        assert_string_equal(err.hint, cases[i].hint);
        assert_int_equal(err.column, cases[i].column);
    }
    struct expr *e;
    assert_int_equal(expr_compile("max(a)", &bare, &e, NULL), -1); /* as in w: there is no way */
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_reduced),
        cmocka_unit_test(test_side_by_side),
        cmocka_unit_test(test_refusals),
    };
    return cmocka_run_group_tests(tests, make_times, NULL);
}
