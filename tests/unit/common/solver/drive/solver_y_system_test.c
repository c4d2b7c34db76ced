/* Backgrounds of any kind against tests/truth/background: their values to rounding, their errors
 * covered. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/expr/scope.h"
#include "common/solver/drive/y_system.h"
#include <float.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { MOST = 4 };

static const struct system {
    const char *name;
    size_t count;
    const char *names[MOST], *rates[MOST];
    double start[MOST];
} systems[] = {
    {"small", 2, {"y", "dy"}, {"dy", "-sin(y)"}, {0.01, 0}},
    {"pendulum", 2, {"y", "dy"}, {"dy", "-sin(y)"}, {2, 0}},
    {"high", 2, {"y", "dy"}, {"dy", "-sin(y)"}, {3.1, 0}},
    {"forced", 2, {"y", "dy"}, {"dy", "-0.3*dy - y^3 + 0.5*cos(1.7*t)"}, {1, 0}},
    {"expanding",
     3,
     {"phi", "p", "N"},
     {"p", "-3*sqrt((p^2 + phi^2)/6)*p - phi", "sqrt((p^2 + phi^2)/6)"},
     {1, 0, 0}},
    {"kepler",
     4,
     {"x", "h", "u", "v"},
     {"u", "v", "-x/(x^2 + h^2)^1.5", "-h/(x^2 + h^2)^1.5"},
     {0.4, 0, 0, 2}},
    {"uneven", 2, {"y", "dy"}, {"dy", "-y - 0.5*max(y, 0)"}, {1, 0}},
    {"thrown", 2, {"y", "dy"}, {"dy", "0.5 - 2*step(y)"}, {1, 0}},
};

struct solved {
    struct y_solution y;
    struct breaks breaks;
    struct err err;
    int rc;
};

static void solve(const struct system *s, double to, struct solved *out)
{
    struct gauss gauss;
    struct y_system system = {.gauss = &gauss, .to = to, .breaks = &out->breaks};
    const char *names[1 + MOST] = {"t"};
    const struct expr_scope scope = {.variables = names, .variable_count = 1 + s->count};
    memset(out, 0, sizeof *out);
    gauss_init(&gauss, GAUSS_MAX);
    breaks_init(&out->breaks, NULL, 0);
    out->y.count = s->count;
    for (size_t i = 0; i < s->count; i++) {
        out->y.names[i] = names[1 + i] = s->names[i];
        system.start[i] = s->start[i];
    }
    for (size_t i = 0; i < s->count; i++)
        assert_int_equal(expr_compile(s->rates[i], &scope, &system.rates[i], NULL), 0);
    out->rc = y_system_build(&out->y, &system, &out->err);
    for (size_t i = 0; i < s->count; i++)
        expr_destroy(system.rates[i]);
}

static void solved_fini(struct solved *s)
{
    y_solution_fini(&s->y);
    breaks_fini(&s->breaks);
}

static const struct system *find_system(const char *name)
{
    for (size_t i = 0; i < sizeof systems / sizeof *systems; i++)
        if (strcmp(systems[i].name, name) == 0)
            return &systems[i];
    fail_msg("no system %s", name);
    return NULL;
}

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
    double t, x[MOST];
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

/* y'' = y^2 has a pole at t = sqrt(3/2) B(1/6, 1/2) / 3; -1/y reaches 0 at sqrt(pi/2); friction
 * holds a weight as soon as the spring is weaker. */
static void ends_are_told(void **state)
{
    static const struct {
        struct system system;
        const char *text;
    } cases[] = {
        {{"", 2, {"y", "dy"}, {"dy", "y^2"}, {1, 0}},
         "the background has no solution beyond t = 2.97447743"},
        {{"", 2, {"y", "dy"}, {"dy", "-1/y"}, {1, 0}},
         "the background has no solution beyond t = 1.25331414"},
        {{"", 2, {"y", "dy"}, {"dy", "-sqrt(y)"}, {1, 0}},
         "the background has no solution beyond t = 1.493668"},
        {{"", 2, {"y", "dy"}, {"dy", "-y - 0.3*sign(dy)"}, {1, 0}},
         "the background sticks at a discontinuity of its equation at t = 6.28318531, where y = "
         "-0.2, dy ="},
        {{"", 1, {"x"}, {"log(t - 1)"}, {1}},
         "the background has no solution beyond t = 0, where x = 1"},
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
        cmocka_unit_test(ends_are_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
