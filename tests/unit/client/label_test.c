/* Typesetting of labels, and the recognition of outputs that decide stability. */
#include "client/plot/label.h"
#include "client/plot/shade.h"
#include "common/base/buf.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

/* Subscripts are written as [x] and superscripts as <x>. */
static void assert_typeset(const char *text, const char *expected)
{
    static const char *const BRACKETS[][2] = {{"[", "]"}, {"", ""}, {"<", ">"}};
    struct label label;
    struct buf shown = {0};
    label_parse(text, &label);
    for (size_t i = 0; i < label.count; i++) {
        const char *const *brackets = BRACKETS[label.runs[i].level + 1];
        buf_printf(&shown, "%s%s%s", brackets[0], label.runs[i].text, brackets[1]);
    }
    assert_string_equal(buf_text(&shown), expected);
    buf_fini(&shown);
    label_fini(&label);
}

static void formulas_are_typeset(void **state)
{
    (void)state;
    assert_typeset("", "");
    assert_typeset("$\\Omega$", "Ω");
    assert_typeset("a\\$b\\$ $\\mu$", "a$b$ μ");
    assert_typeset("drive $\\Omega/\\omega_0$ (Hz)", "drive Ω/ω[0] (Hz)");
    assert_typeset("$10^{-3}k_\\perp^2$ and $x_\\mathrm{max}$", "10<−3>k[⊥]<2> and x[max]");
    assert_typeset("$z_{\\rm rms}'\\,\\ln a$", "z[rms]′ ln a");
    assert_typeset("$é_é$", "é[é]");
    assert_typeset("$\\bar{A}\\dot x_\\hat\\omega$", "A\u0304x\u0307[ω\u0302]");
}

static void only_symbols_are_italic(void **state)
{
    static const char *const CASES[][2] = {{"$f$ (Hz)", "f"},
                                           {"time (s)", ""},
                                           {"q", "q"},
                                           {"$x_\\mathrm{max}\\ln{y}{\\rm m}$", "xy"}};
    (void)state;
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        struct label label;
        struct buf italic = {0};
        label_parse(CASES[i][0], &label);
        for (size_t k = 0; k < label.count; k++)
            buf_str(&italic, label.runs[k].is_upright ? "" : label.runs[k].text);
        assert_string_equal(buf_text(&italic), CASES[i][1]);
        buf_fini(&italic);
        label_fini(&label);
    }
}

static void other_text_is_kept(void **state)
{
    static const char *const TEXTS[] = {
        "a_b^c \\Omega",
        "$5 and $6",
        "$5-$6",
        "$",
        "$$",
        "a$",
        "$\\frac{a}{b}$",
        "$x_$",
        "$\\bar$",
        "$\\bar{$",
        "$\\bar{ab}$",
        "$x_{a$",
        "$x}$",
        "$x_{a_b}$",
        "$\\$",
        "$x_\\mathrm$",
        "$ x$",
        "$x_}$",
        "$\\no$",
        "${{{{{{{{{x}}}}}}}}}$",
    };
    (void)state;
    for (size_t i = 0; i < sizeof TEXTS / sizeof *TEXTS; i++)
        assert_typeset(TEXTS[i], TEXTS[i]);
}

static void names_are_typeset(void **state)
{
    static const char *const CASES[][2] = {
        {"mu", "μ"},     {"Om", "Ω"},        {"phi0", "φ[0]"},         {"omega_d", "ω[d]"},
        {"k_x", "k[x]"}, {"z1", "z[1]"},     {"ω_0", "ω[0]"},          {"q", "q"},
        {"mud", "mud"},  {"x_", "x_"},       {"mu2x", "mu2x"},         {"after_100", "after_100"},
        {"", ""},        {"a_b_c", "a_b_c"}, {"a_longer", "a_longer"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof CASES / sizeof *CASES; i++) {
        char name[LABEL_NAME_MAX];
        assert_typeset(label_of_name(CASES[i][0], name), CASES[i][1]);
    }
}

static bool is_drawn_stable(const char *expression, bool damped, double value)
{
    double values[] = {-1e6, -1, 0, 1, 1e6};
    const struct shade_wish wish = {.criterion = criterion_of(expression, damped)};
    struct shade shade;
    shade_choose(values, sizeof values / sizeof *values, &wish, &shade);
    const struct rgb colour = shade_at(&shade, value), stable = COLOUR_STABLE;
    return memcmp(&colour, &stable, sizeof colour) == 0;
}

static void the_stable_range_is_exact(void **state)
{
    (void)state;
    assert_true(is_drawn_stable("trace", false, -2));
    assert_false(is_drawn_stable("trace", false, nextafter(-2, -3)));
    assert_true(is_drawn_stable("abs( trace ) / 2", false, 1));
    assert_false(is_drawn_stable("abs( trace ) / 2", false, nextafter(1, 2)));
    assert_true(is_drawn_stable("mu", true, -1e6));
    assert_true(is_drawn_stable("mu", false, 0));
    assert_false(is_drawn_stable("mu", false, 1e-300));
    assert_false(is_drawn_stable("mu", false, (double)NAN));
    assert_true(is_drawn_stable("stable", true, 1));
    assert_false(is_drawn_stable("stable", true, 0));
    assert_false(is_drawn_stable("trace", true, 0)); /* with damping the limit is not 2 */
    assert_false(is_drawn_stable("re(z(3)) + im(z'(3))", false, 0));
    assert_false(is_drawn_stable("mu + 1", false, 0));
}

static void the_best_criterion_gives_the_boundary(void **state)
{
    (void)state;
    for (int damped = 0; damped <= 1; damped++) {
        const struct criterion all[] = {criterion_of("z(1)", damped), criterion_of("mu", damped),
                                        criterion_of("trace", damped)};
        assert_int_equal(criterion_choose(all, 3), damped ? 1 : 2);
        assert_int_equal(criterion_choose(all, 1), 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(formulas_are_typeset),
        cmocka_unit_test(only_symbols_are_italic),
        cmocka_unit_test(other_text_is_kept),
        cmocka_unit_test(names_are_typeset),
        cmocka_unit_test(the_stable_range_is_exact),
        cmocka_unit_test(the_best_criterion_gives_the_boundary),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
