/* Backgrounds of any kind against tests/truth/background: their values to rounding, their errors
 * covered. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/hill/drive/background.h"
#include "common/hill/drive/drive.h"
#include "common/job/hill_form.h"
#include "tests/unit/text_spec.h"
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum { STATES_MAX = 4 };

static const struct system {
    const char *name;
    size_t count;
    const char *names[STATES_MAX], *rates[STATES_MAX];
    double start[STATES_MAX];
} systems[] = {
    {"small", 2, {"y", "p"}, {"p", "-sin(y)"}, {0.01, 0}},
    {"pendulum", 2, {"y", "p"}, {"p", "-sin(y)"}, {2, 0}},
    {"high", 2, {"y", "p"}, {"p", "-sin(y)"}, {3.1, 0}},
    {"forced", 2, {"y", "p"}, {"p", "-0.3*p - y^3 + 0.5*cos(1.7*t)"}, {1, 0}},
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
    {"uneven", 2, {"y", "p"}, {"p", "-y - 0.5*max(y, 0)"}, {1, 0}},
    {"thrown", 2, {"y", "p"}, {"p", "0.5 - 2*step(y)"}, {1, 0}},
    {"emden", 2, {"y", "p"}, {"p", "-2*p/t - y^5"}, {1, 0}},
    {"bessel", 2, {"y", "p"}, {"p", "-p/t - y"}, {1, 0}},
    {"coulomb", 2, {"y", "p"}, {"p", "(1 - 2/t)*y"}, {0, 1}},
    {"logarithm", 2, {"y", "p"}, {"p", "log(t)"}, {0, 0}},
};

/* Solutions in closed form at t = 1, of the systems that are singular at t = 0: (1 + t^2/3)^(-1/2),
 * J_0(t), t e^-t and t^2 (2 log t - 3) / 4. */
static const struct {
    const char *name;
    double at_one[STATES_MAX];
} singular_starts[] = {
    {"emden", {0.86602540378443864676, -0.21650635094610966169}},
    {"bessel", {0.76519768655796655145, -0.44005058574493351596}},
    {"coulomb", {0.36787944117144232160, 0}},
    {"logarithm", {-0.75, -1}},
};

/* The sum of the system's variables drives an oscillator. *out needs text_slice_fini. */
static const struct drive_spec *describe(const struct system *s, double to, struct text_slice *out)
{
    struct buf b = {0};
    buf_str(&b, "{\"equations\": [");
    for (size_t i = 0; i < s->count; i++)
        buf_printf(&b, "\"%s' = %s\", ", s->names[i], s->rates[i]);
    buf_str(&b, "\"z'' = -z*(a");
    for (size_t i = 0; i < s->count; i++)
        buf_printf(&b, " + %s", s->names[i]);
    buf_str(&b, ")\"], \"start\": {\"z\": 1, \"z'\": 0");
    for (size_t i = 0; i < s->count; i++)
        buf_printf(&b, ", \"%s\": %.17g", s->names[i], s->start[i]);
    buf_printf(&b, "}, \"t\": %g, \"grid\": {\"a\": [1, 2]}, \"output\": \"z(%g)\"}", to, to);
    assert_int_equal(job_parse_plan(buf_text(&b), b.len, NULL, &out->job, NULL), 0);
    buf_fini(&b);
    out->form = job_find_form(out->job, out->job->model, NULL);
    assert_non_null(out->form);
    out->slice = slice_describe(out->job, out->form, NULL, NULL);
    return &out->slice->formulation.drive;
}

static void check_row(const char *name, double t, const double *truth)
{
    const struct system *system = systems;
    while (strcmp(system->name, name) != 0)
        system++;
    struct text_slice s;
    struct err err;
    double value[STATES_MAX];
    float stated[STATES_MAX];
    struct track *track = background_integrate(describe(system, t, &s), &err);
    if (track == NULL)
        fail_msg("%s: %s", name, err.text);
    assert_true(track_sample(track, &t, 1, value, stated));
    for (size_t i = 0; i < system->count; i++) {
        const double off = fabs(value[i] - truth[i]);
        if (getenv("TRUTH_SHOW"))
            print_message("%-10s %4g %s: off %.1e, stated %.1e, %zu steps\n", name, t,
                          system->names[i], off, (double)stated[i], track_count_steps(track));
        else if (!(off <= (double)stated[i] && (double)stated[i] <= 1e-12 * (1 + t * t)))
            fail_msg("%s at %g: %s is off by %.2g, stated %.2g", name, t, system->names[i], off,
                     (double)stated[i]);
    }
    track_destroy(track);
    text_slice_fini(&s);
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

/* y'' = y^2 has a pole, y'' = -1/y reaches 0, and friction holds a weight. */
static void ends_are_refused(void **state)
{
    static const struct system cases[] = {
        {"", 2, {"y", "p"}, {"p", "y^2"}, {1, 0}},
        {"", 2, {"y", "p"}, {"p", "-1/y"}, {1, 0}},
        {"", 2, {"y", "p"}, {"p", "-sqrt(y)"}, {1, 0}},
        {"", 2, {"y", "p"}, {"p", "-y - 0.3*sign(p)"}, {1, 0}},
        {"", 1, {"x"}, {"log(t - 1)"}, {1}},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct text_slice s;
        struct drive *drive;
        struct err err = {0};
        assert_int_equal(drive_create(describe(&cases[i], 10, &s), &drive, &err), -1);
        assert_int_equal(err.code, ERR_JOB_REFUSED);
        assert_string_equal(err.path, "equations");
        text_slice_fini(&s);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_true),
        cmocka_unit_test(singular_starts_are_solved),
        cmocka_unit_test(ends_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
