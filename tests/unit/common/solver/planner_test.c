/* Which method the planner chooses for a job, and what it says about the faster ones. */
#include "tests/unit/common/executor/rig.h"

#include <stdio.h>

#define START   "`start`: {`z`: 1, `z'`: 0}, `t`: 10"
#define MATHIEU "`equations`: `z'' + (a + q*cos(2*t))*z = 0`, " START
#define FORCED                                                                                     \
    "`equations`: `z'' + (a + q*cos(2*t))*z = cos(t)`, `start`: {`z`: 0, `z'`: 0}, `t`: 10"
#define RAMP  "`equations`: `z'' + a^2*(2 + q*erf(t))*z = 0`, " START
#define VALUE "{`F`: `z(10)`}"

static const struct choice {
    const char *equation, *output;
    int side;
    double a_from;
    const char *method;
    const char *why_not_hill; /* part of the reason for a model plan, or NULL */
} choices[] = {
    {MATHIEU, VALUE, 300, 0, "polynomial propagator", NULL},
    {MATHIEU, VALUE, 5, 0, "polynomial propagator", NULL},
    {MATHIEU, VALUE, 5, 1e8, "phase function", NULL},
    {RAMP, VALUE, 12, 10, "Taylor series", "repeated"},
    {RAMP, VALUE, 12, 1000, "phase function", NULL},
    {MATHIEU ", `period`: `pi`", "[`nu`]", 300, 0, "floquet", "Floquet quantity"},
    {MATHIEU, "{`F`: `z(10)`, `g`: `mu`}", 300, 0, "floquet", NULL},
    {MATHIEU, "{`F`: `z(10)*mu`}", 300, 0, "floquet", "Floquet quantity"},
    {MATHIEU, "{`F`: `z(1e4)`}", 300, 0, "monodromy", "many periods"},
    {"`equations`: `z'' + (a + q*(mod(t, 1) < 0.5))*z = 0`, `start`: {`z`: 1, `z'`: 0}",
     "{`F`: `z(5e4)`}", 20, 1, "monodromy", "many periods"},
    {MATHIEU, "{`m`: `max(abs(z))`}", 20, 0, "polynomial propagator", NULL},
    {MATHIEU, "{`m`: `mean(z^2)`}", 300, 0, "interpolation with a bound", "step-by-step"},
    {MATHIEU ", `solver`: `point`", "{`m`: `mean(z^2)`}", 300, 0, "Taylor", "step-by-step"},
    {MATHIEU, "{`m`: `mean(z^2)`}", 5, 0, "Taylor series", "step-by-step"},
    {"`equations`: [`y'' = -sin(y)`, `z'' = -(a + y + q*y^2)*z`], "
     "`start`: {`y`: 1, `y'`: 0, `z`: 1, `z'`: 0}, `t`: 5",
     "{`m`: `max(z)`}", 5, 0, "Taylor series", "step-by-step"},
    {FORCED, "{`m`: `max(z)`}", 300, 0, "composed transition maps", "forcing term"},
    {"`equations`: [`u' = -a*v`, `v' = a*u - 8*q*exp(-(t - 4)^2)*w`, `w' = 8*q*exp(-(t - "
     "4)^2)*v`], "
     "`start`: {`u`: 0, `v`: 0, `w`: -1}, `t`: 8",
     "{`F`: `w(8)`}", 300, 0, "interpolation with a bound", ""},
    {"`equations`: `z'' + 0.02*z' + (2*a - 6*q*cos(2*t))*z = sin(2*t)`, "
     "`start`: {`z`: 1, `z'`: 0}, `t`: 39",
     "{`F`: `z(39)`}", 30, 0, "monodromy", "forcing term"},
    {"`equations`: `z'' + 0.02*z' + (2*a - 6*q*cos(2*t))*z = sin(2*t)`, "
     "`start`: {`z`: 1, `z'`: 0}, `t`: 39, `tolerance`: 1e-11",
     "{`F`: `z(39)`}", 30, 0, "composed transition maps", "forcing term"},
    {FORCED, VALUE, 300, 0, "interpolation with a bound", "forcing term"},
    {"`equations`: `z'' = -a*sin(z) + q`, " START, VALUE, 5, 0, "Taylor series", "is nonlinear"},
};

static void write_job(const struct choice *c, char *text, size_t size)
{
    snprintf(text, size,
             "{%s, `output`: %s, `grid`: {`q`: {`from`: 0, `to`: 1, `count`: %d},"
             " `a`: {`from`: %.17g, `to`: %.17g, `count`: %d}}}",
             c->equation, c->output, c->side, c->a_from, c->a_from + 4, c->side);
}

static const char *find_reason(const struct plan_summary *summary, const char *method)
{
    for (size_t i = 0; i < summary->rejected_count; i++)
        if (strstr(summary->rejected[i].method, method) != NULL)
            return summary->rejected[i].reason;
    return NULL;
}

static void assert_contains(const char *job, const char *text, const char *part)
{
    if (part == NULL ? text != NULL : text == NULL || strstr(text, part) == NULL)
        fail_msg("%s: expected \"%s\", got \"%s\"", job, part != NULL ? part : "",
                 text != NULL ? text : "");
}

static void test_choices(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof choices / sizeof *choices; i++) {
        char text[512];
        struct rig r;
        write_job(&choices[i], text, sizeof text);
        rig_init(&r, text);
        assert_contains(text, r.report.summary.method, choices[i].method);
        assert_contains(text, find_reason(&r.report.summary, "Hill"), choices[i].why_not_hill);
        assert_true(r.report.point_ns > 0);
        rig_fini(&r);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_choices)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
