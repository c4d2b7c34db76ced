/* Expressions: what is said about texts that are wrong, and the limits. */
#include "tests/unit/common/expr_rig.h"

/* ---- messages ---- */

static void check_error(const struct expr_scope *s, const char *text, int column,
                        const char *sentence, const char *hint)
{
    struct expr *e = (struct expr *)&e;
    struct err err = {0};
    if (expr_compile(text, s, &e, &err) != -1)
        fail_msg("\"%s\" was accepted", text);
    assert_null(e);
    assert_refusal(text, &err, column, sentence, hint);
    assert_int_equal(expr_compile(text, s, &e, NULL), -1);
}

static void assert_error(const char *text, int column, const char *sentence, const char *hint)
{
    check_error(&bare, text, column, sentence, hint);
}

static void test_unknown_names(void **state)
{
    (void)state;
    assert_output_error("zz + 1", 1, "unknown name \"zz\"", "did you mean z?");
    assert_error(
        "1 + foo", 5, "unknown name \"foo\"",
        "the known names are: a q pi e; to define a new constant, add \"let\": {\"foo\": 1}");
    assert_error("a + sni(q)", 5, "unknown function \"sni\"", "did you mean sin?");
    assert_error("a*PI", 3, "unknown name \"PI\"", "did you mean pi?");
    assert_error("lg(a)", 1, "unknown function \"lg\"", "did you mean log10?");
    assert_error("np.fmod(a, q)", 1, "unknown function \"np.fmod\"",
                 "did you mean mod? Omit the module prefix");
    assert_error("2*my.pi", 3, "unknown name \"my.pi\"", "did you mean pi? Omit the module prefix");
    assert_error("Sni[a]", 1, "unknown function \"Sni\"",
                 "did you mean sin(...), with parentheses?");
    assert_error("ArcTan[a, q]", 1, "the function \"ArcTan\" takes 1 argument, not 2", "");
    check_error(&bare, "z(1)", 1, "unknown function \"z\"",
                "the functions are: where "
                "sqrt pow abs sign step floor ceil round min max mod hypot cbrt exp "
                "exp2 expm1 log log2 log10 log1p sin cos tan asin acos atan atan2 sinh cosh tanh "
                "sech asinh acosh atanh erf erfc");
}

static void test_wrong_use_of_names(void **state)
{
    (void)state;
    job_destroy(compile_output("1 + z")); /* a series */
    assert_error("a(3)", 1, "variable", "a*(...)");
    assert_error("pi(3)", 1, "number", "pi*(...)");
    assert_error("1+sin", 3, "\"sin\" is a function, so it needs an argument in parentheses",
                 "write sin(...)");
    assert_error("a[1]", 1, "\"a\" is a single number, so it cannot have an index", "");
    job_destroy(compile_output("t*a")); /* a series */
    assert_output_error("t(3)", 1, "time", "t*(...)");
    check_error(&bare, "a + t[3]", 5, "t[k]", "outputs");
}

static void test_wrong_number_of_arguments(void **state)
{
    (void)state;
    assert_error("1 + sin()", 5, "the function \"sin\" takes 1 argument, not 0", "");
    assert_error("sin(a, q)", 1, "the function \"sin\" takes 1 argument, not 2", "");
    assert_error("pow(a)", 1, "the function \"pow\" takes 2 arguments, not 1", "");
    assert_error("min(a, q, a, q)", 1, "not 4", "min(a, min(b, c))");
    assert_output_error("z()", 1, "the function \"z\" takes 1 argument, not 0", "");
    assert_output_error("z(1, 2)", 1, "the function \"z\" takes 1 argument, not 2", "");
}

static void test_times(void **state)
{
    (void)state;
    job_destroy(compile_output("z(a)"));
    job_destroy(compile_output("z(t[2]*a)"));
    job_destroy(compile_output("z(1 + z(2))"));
    assert_output_error("z(t[q])", 3, "constant", "t[-1]");
    assert_output_error("1 + z(t[201])", 7, "t[200]", "");
    assert_output_error("z(t[1e300])", 3, "t[200]", "");
    assert_output_error("z(t[-202])", 3, "-201", "");
    assert_output_error("z(t[1.5])", 3, "integer", "from 0");
    assert_output_error("z(1/0)", 4,
                        "this part of the expression evaluates to inf, but must be a finite number",
                        "");
    assert_output_error(
        "z(t[1)", 6,
        "the closing \")\" does not match the opening \"[\" at character 4 of the expression", "");
    /* A time over, variables count again. */
    job_destroy(compile_output("z(1) + a*z(t[t[20]]) + q"));
}

static void test_syntax(void **state)
{
    (void)state;
    const char *product = "2*x", *unit = "units";
    const char *dot = "remove the dot; every operator acts on single elements";
    assert_error("", 1, "the expression is empty", "");
    assert_error(" \t ", 1, "the expression is empty", "");
    assert_error("a +", 4, "the expression ends where a number or a name is expected", "");
    assert_error("a + * q", 5, "the expression needs a number or a name before \"*\"", "");
    assert_error("()", 2, "the expression needs a number or a name before \")\"", "");
    assert_error("max(a,)", 7, "the expression needs a number or a name before \")\"", "");
    assert_error("1 + sin(a", 8, "this \"(\" is never closed", "add the closing \")\"");
    assert_error("((a)", 1, "this \"(\" is never closed", "add the closing \")\"");
    assert_error("a + q)", 6, "the closing \")\" has no matching opening bracket", "");
    assert_error(
        "(a]", 3,
        "the closing \"]\" does not match the opening \"(\" at character 1 of the expression", "");
    assert_error("a q", 3, "before \"q\"", product);
    assert_error("2a", 2, "before \"a\"", unit);
    assert_error("12 ms", 4, "before \"m\"", unit);
    assert_error("2e", 2, "before \"e\"", unit);
    assert_error("0x10", 2, "before \"x\"", unit);
    assert_error("1.2.3", 4, "before \".\"", product);
    assert_error("(a)(q)", 4, "before \"(\"", product);
    assert_error("a.^2", 2, "there is no operator \".^\"", dot);
    assert_error("(a + q) ./ a", 9, "there is no operator \"./\"", dot);
    assert_error("0:0.1:15", 2, "a range cannot be written with colons here",
                 "write it without quotes, as in {\"from\": 0, \"to\": 10, \"count\": 101}");
    assert_error("1,5", 2, "a number must not have a decimal comma",
                 "use a decimal point, as in 1.5");
    assert_error("cos(0,5*a)", 1, "the function \"cos\" takes 1 argument, not 2",
                 "use a decimal point, not a comma: 0.5");
    assert_error("1, 5", 2, "a comma is allowed only between the arguments of a function",
                 "if you meant a decimal number, write it with a point, as in 1.5");
    assert_error("a @ q", 3, "the character \"@\" is not allowed at this place in the expression",
                 "");
    assert_error("a – 1", 3, "the character \"–\" is not allowed at this place in the expression",
                 "instead, write an ordinary minus sign (-)");
    assert_error("2π", 2, "before \"π\"", unit);
    assert_error("a = q", 3, "the character \"=\" is not allowed at this place in the expression",
                 "instead, write only the right-hand side of the equation");
    assert_error("a\xff", 2,
                 "the character \"\\xff\" is not allowed at this place in the expression", "");
    assert_error("a\001", 2,
                 "the character \"\\x01\" is not allowed at this place in the expression", "");
    assert_error("a\xe2", 2,
                 "the character \"\\xe2\" is not allowed at this place in the expression", "");
}

static void test_not_finite(void **state)
{
    (void)state;
    assert_error("a + 1e999", 5, "the number 1e999 is too large",
                 "use a magnitude below 1.8e308, the limit of double precision");
    assert_error("a + 1/0", 6,
                 "this part of the expression evaluates to inf, but must be a finite number", "");
    assert_error("a*log(0)", 3,
                 "this part of the expression evaluates to -inf, but must be a finite number", "");
    assert_error("sqrt(-1)", 1,
                 "this part of the expression evaluates to nan, but must be a finite number", "");
    assert_error("10^308*10", 7,
                 "this part of the expression evaluates to inf, but must be a finite number", "");
}

/* ---- limits ---- */

static char *repeat(const char *open, size_t n, const char *middle, const char *close)
{
    size_t size = n * (strlen(open) + strlen(close)) + strlen(middle) + 1;
    char *text = malloc(size), *at = text;
    for (size_t i = 0; i < n; i++)
        at = stpcpy(at, open);
    at = stpcpy(at, middle);
    for (size_t i = 0; i < n; i++)
        at = stpcpy(at, close);
    return text;
}

static void assert_limit(const char *open, const char *close, size_t allowed, int column,
                         const char *sentence, const char *hint)
{
    char *text = repeat(open, allowed, "a", close);
    struct expr *e = compile(text, &scope);
    expr_destroy(e);
    free(text);
    text = repeat(open, allowed + 1, "a", close);
    assert_error(text, column, sentence, hint);
    free(text);
}

static void test_depth(void **state)
{
    (void)state;
    const char *deep = "the expression is nested too deeply; the limit is 64 levels";
    const char *hint = "simplify the expression, or remove redundant parentheses";
    assert_limit("(", ")", 64, 65, deep, hint);
    assert_limit("-", "", 64, 65, deep, hint);
    assert_limit("sin(", ")", 64, 4 * 65, deep, hint);
    assert_limit("a^", "", 64, 2 * 65, deep, hint);
    assert_limit("1+(", ")", 64, 3 * 65, deep, hint);
    assert_limit("a*q+(", ")", 64, 5 * 65, deep, hint);
    assert_limit("max(a*q, ", ")", 64, 9 * 64 + 4, deep, hint);

    char *text = repeat("a*q+a*q*(", 40, "a", ")");
    struct expr *e = compile(text, &bare); /* too many registers if taken from left to right */
    assert_true(expr_eval(e, (double[]){1, 1}) == 41);
    expr_destroy(e);
    free(text);
}

static void test_length(void **state)
{
    (void)state;
    assert_limit(
        "a+", "", 255, 513,
        "the expression is too long: it may contain at most 512 numbers, names and operators",
        "move parts of it into definitions in \"let\"");
    char *text = repeat(" ", 4095, "a", "");
    expr_destroy(compile(text, &scope));
    free(text);
    text = repeat(" ", 4096, "a", "");
    assert_error(text, 4097, "the expression has 4097 characters, but the limit is 4096", "");
    free(text);
    static const char *const openings[] = {"(", "-", "sin(", "a^", "1+(", "z(", "t[", "2**"};
    for (size_t i = 0; i < sizeof openings / sizeof openings[0]; i++) {
        struct expr *e;
        struct err err;
        text = repeat(openings[i], 10000, "a", ")");
        assert_int_equal(expr_compile(text, &scope, &e, &err), -1);
        assert_int_equal(err.column, 4097);
        text[4096] = '\0';
        assert_int_equal(expr_compile(text, &scope, &e, &err), -1);
        free(text);
    }
}

/* The largest expressions: every register, and as many constants and solutions as fit. */
static void test_largest(void **state)
{
    (void)state;
    char *text = repeat("q*a+(", 64, "a", ")");
    struct expr *e = compile(text, &bare);
    double in[2] = {2, 3}, out, d[2], rounding;
    const double *column[2] = {&in[0], &in[1]};
    double *grad[2] = {&d[0], &d[1]};
    expr_eval_grad(e, 1, column, &out, grad, &rounding);
    assert_true(out == 64 * 6 + 2 && d[0] == 64 * 3 + 1 && d[1] == 64 * 2);
    expr_destroy(e);
    free(text);

    char sum[4097] = "a";
    for (int k = 0; k < 101; k++)
        snprintf(sum + strlen(sum), sizeof sum - strlen(sum), "+z(%d/16)*%d", k, k + 1);
    struct job *job = compile_output(sum);
    assert_int_equal(job->model->observable_count, 101);
    double values[103];
    for (int k = 0; k < 103; k++)
        values[k] = 1;
    assert_true(evaluate_output(job, values) == 1 + 101 * 102 / 2);
    job_destroy(job);
}

/* Whatever bytes come: an answer, and nothing read or written out of bounds. */
static void test_garbage(void **state)
{
    (void)state;
    static const char *const pieces[] = {"(",  ")", "a", "z(", "t[",   "]",   "1e",   "+", "^",
                                         "**", ",", ".", "-",  "\xe2", "sin", "pow(", " ", "3"};
    uint64_t seed = 11;
    int accepted = 0;
    for (int round = 0; round < 200000; round++) {
        char text[64] = "";
        for (int k = (int)(splitmix(&seed) % 9); k >= 0; k--)
            strcat(text, pieces[splitmix(&seed) % 18]);
        struct expr *e;
        struct err err;
        if (expr_compile(text, &scope, &e, &err) == 0) {
            accepted++;
            expr_destroy(e);
        } else {
            assert_true(err.column >= 1 && err.column <= (int)strlen(text) + 1);
            assert_true(err.text[0] != '\0');
        }
    }
    assert_true(accepted > 1000);
}

static void test_nearest(void **state)
{
    (void)state;
    static const char *const list[] = {"count", "from", "to", "tolerance", "a", NULL};
    assert_string_equal(expr_nearest("cuont", list), "count");
    assert_string_equal(expr_nearest("tolerence", list), "tolerance");
    assert_string_equal(expr_nearest("Tolerance", list), "tolerance");
    assert_string_equal(expr_nearest("form", list), "from");
    assert_string_equal(expr_nearest("tto", list), "to");
    assert_string_equal(expr_nearest("A", list), "a");
    assert_null(expr_nearest("b", list));
    assert_null(expr_nearest("fxxm", list));
    assert_null(expr_nearest("", list));
    assert_null(expr_nearest("contradiction", list));
    char *word = repeat("x", 5000, "", "");
    assert_null(expr_nearest(word, list));
    free(word);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_unknown_names),
        cmocka_unit_test(test_wrong_use_of_names),
        cmocka_unit_test(test_wrong_number_of_arguments),
        cmocka_unit_test(test_times),
        cmocka_unit_test(test_syntax),
        cmocka_unit_test(test_not_finite),
        cmocka_unit_test(test_depth),
        cmocka_unit_test(test_length),
        cmocka_unit_test(test_largest),
        cmocka_unit_test(test_garbage),
        cmocka_unit_test(test_nearest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
