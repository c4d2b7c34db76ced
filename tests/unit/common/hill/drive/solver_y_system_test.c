/* Backgrounds of any kind against tests/truth/background: their values to rounding, their errors
 * covered. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/common/hill/drive/background_rig.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static void check_row(const char *name, double t, const double *truth)
{
    struct solved s;
    solve(find_system(name), t, &s);
    if (s.rc != 0)
        fail_msg("%s: %s", name, s.err.text);
    size_t last = s.y.curves[0].count - 1;
    for (size_t i = 0; i < s.y.count; i++) {
        double off = fabs(curve_eval(&s.y.curves[i], last, t) - truth[i]);
        const struct segment *at = &s.y.curves[i].segments[last];
        double stated = at->error + 4 * DBL_EPSILON * at->bound; /* a series is worst at its end */
        if (getenv("TRUTH_SHOW"))
            print_message("%-10s %4g %s: off %.1e, stated %.1e, %zu segments, %zu breaks\n", name,
                          t, s.y.names[i], off, stated, last + 1, s.breaks.count);
        if (off > stated || stated > 1e-11 * (1 + t))
            fail_msg("%s at %g: %s is off by %.2g, stated %.2g", name, t, s.y.names[i], off,
                     stated);
    }
    solved_fini(&s);
}

static void values_are_true(void **state)
{
    char line[512], name[32];
    double t, x[STATES_MAX];
    int rows = 0;
    FILE *f = fopen(TRUTH_FOLDER "/background/background.txt", "r");
    (void)state;
    assert_non_null(f);
    while (fgets(line, sizeof line, f) != NULL)
        if (sscanf(line, "%31s %lf %lf %lf %lf %lf", name, &t, &x[0], &x[1], &x[2], &x[3]) >= 4 &&
            name[0] != '#') {
            check_row(name, t, x);
            rows++;
        }
    fclose(f);
    assert_int_equal(rows, 32);
}

static void singular_starts_are_solved(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof singular_starts / sizeof *singular_starts; i++)
        check_row(singular_starts[i].name, 1, singular_starts[i].at_one);
}

/* y'' = y^2 has a pole at t = sqrt(3/2) B(1/6, 1/2) / 3; -1/y reaches 0 at sqrt(pi/2); friction
 * holds a weight as soon as the spring is weaker. */
static void ends_are_told(void **state)
{
    static const struct {
        struct system system;
        const char *text;
    } cases[] = {
        {{"", 2, {"y", "dy"}, {"dy", "y^2"}, {1, 0}},
         "the background solution cannot be continued beyond t = 2.97447743"},
        {{"", 2, {"y", "dy"}, {"dy", "-1/y"}, {1, 0}},
         "the background solution cannot be continued beyond t = 1.25331414"},
        {{"", 2, {"y", "dy"}, {"dy", "-sqrt(y)"}, {1, 0}},
         "the background solution cannot be continued beyond t = 1.493668"},
        {{"", 2, {"y", "dy"}, {"dy", "-y - 0.3*sign(dy)"}, {1, 0}},
         "the background solution y sticks to a discontinuity of its equation at t = 6.28318531, "
         "where y = -0.2, dy ="},
        {{"", 1, {"x"}, {"log(t - 1)"}, {1}},
         "the background solution cannot be continued beyond t = 0, where x = 1"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct solved s;
        solve(&cases[i].system, 10, &s);
        assert_int_equal(s.rc, -1);
        if (strncmp(s.err.text, cases[i].text, strlen(cases[i].text)) != 0)
            fail_msg("%s, not %s", s.err.text, cases[i].text);
        solved_fini(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_true),
        cmocka_unit_test(singular_starts_are_solved),
        cmocka_unit_test(ends_are_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
