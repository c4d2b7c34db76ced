/* Compiled expressions: comparisons, where(), foreign spellings and Unicode names. */
#include "tests/unit/common/expr_rig.h"

static double evaluate(const char *text, double a, double q)
{
    struct expr *e = compile(text, &bare);
    double value = expr_eval(e, (double[]){a, q});
    expr_destroy(e);
    return value;
}

static void test_spellings(void **state)
{
    (void)state;
    static const char *const same[][2] = {
        {"np.cos(a) + math.pi*numpy.e", "cos(a) + pi*e"},
        {"Cos[Pi*a] + ArcTan[q] + Max[a, q]", "cos(pi*a) + atan(q) + max(a, q)"},
        {"ln(a) + arctan2(a, q) + np.power(a, q)", "log(a) + atan2(a, q) + a^q"},
        {"cot(a) + sgn(q) + UnitStep[q]", "1/tan(a) + sign(q) + step(q)"},
        {"−a²·π − 2×q³", "-a^2*pi - 2*q^3"},
        {"-a % 1*3", "mod(-a, 1)*3"},
        {"1 if a < 0 else 2 if q < 0 else 3", "2"},
        {"If[a > 0 && q > 0 || a > 1, 4, 5]", "4"},
    };
    for (size_t i = 0; i < sizeof same / sizeof *same; i++)
        if (!same_bits(evaluate(same[i][0], 1.25, -0.75), evaluate(same[i][1], 1.25, -0.75)))
            fail_msg("%s differs from %s", same[i][0], same[i][1]);
}

static void test_comparisons(void **state)
{
    (void)state;
    for (int a = -1; a <= 1; a++)
        for (int q = -1; q <= 1; q++) {
            assert_true(evaluate("a < q", a, q) == (a < q));
            assert_true(evaluate("a <= q", a, q) == (a <= q));
            assert_true(evaluate("a > q", a, q) == (a > q));
            assert_true(evaluate("a ≥ q", a, q) == (a >= q));
            assert_true(evaluate("a + 1 == 2*q", a, q) == (a + 1 == 2 * q));
            assert_true(evaluate("a != q", a, q) == (a != q));
            assert_true(evaluate("-1 < a <= q", a, q) == (-1 < a && a <= q));
            assert_true(evaluate("a < 0 or q > 0 and a == 0", a, q) ==
                        (a < 0 || (q > 0 && a == 0)));
        }
    assert_true(isnan(evaluate("a < q", NAN, 0)));
}

static void test_where_ignores_the_other_branch(void **state)
{
    (void)state;
    struct expr *e = compile("where(a > 0, q*sqrt(a), 2*q + log(-a))", &bare);
    const double a[] = {4, -1}, q[] = {3, 3};
    double value[2], by_a[2], by_q[2], rounding[2];
    expr_eval_grad(e, 2, (const double *[]){a, q}, value, (double *[]){by_a, by_q}, rounding);
    assert_true(value[0] == 6 && by_a[0] == 0.75 && by_q[0] == 2 && rounding[0] < 1e-14);
    assert_true(value[1] == 6 && by_a[1] == -1 && by_q[1] == 2 && rounding[1] < 1e-14);
    expr_destroy(e);
    assert_true(evaluate("where(0 > 0, 1/0, a)", 7, 0) == 7);
    assert_true(isnan(evaluate("where(a, 1, 2)", NAN, 0)));
}

/* Plans find their parameters by this message. */
static void test_new_words_remain_unknown_names(void **state)
{
    (void)state;
    static const char *const words[] = {"i", "end", "ln", "where", "re", "if", "and", "cot", "Sin"};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        struct expr *e;
        struct err err;
        assert_int_equal(expr_compile(words[i], &scope, &e, &err), -1);
        assert_non_null(strstr(err.text, "unknown name"));
    }
}

/* Stored jobs rely on which axes an expression uses. */
static void test_operations_are_kept(void **state)
{
    (void)state;
    struct expr *e = compile("0*a + 1*q^0", &bare);
    assert_true(expr_uses(e, 0) && expr_uses(e, 1));
    expr_destroy(e);
}

static void test_names(void **state)
{
    (void)state;
    static const char *const valid[] = {"Ω", "ω₀", "x_1", "ħ", "ℏ", "µ", "Größe", "угол", "𝜃"};
    static const char *const invalid[] = {"",   "_x", "1x",   "₀x",       "a.b",
                                          "x'", "x²", "\xce", "\xc1\x81", "a×b"};
    for (size_t i = 0; i < sizeof valid / sizeof *valid; i++)
        assert_true(expr_is_name(valid[i]));
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_false(expr_is_name(invalid[i]));
    assert_true(expr_mentions("2*ω₀·t", "ω₀"));
    assert_false(expr_mentions("2*ω₀ + 1e5 + np.e", "ω"));
    assert_false(expr_mentions("1e5 + 1.e5", "e5"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_spellings),
        cmocka_unit_test(test_comparisons),
        cmocka_unit_test(test_where_ignores_the_other_branch),
        cmocka_unit_test(test_new_words_remain_unknown_names),
        cmocka_unit_test(test_operations_are_kept),
        cmocka_unit_test(test_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
