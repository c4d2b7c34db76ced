/* Periods that the solver finds: when a background and its drive are back, what follows from it,
 * and what is said where there is none. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/hill/boundaries.h"
#include "tests/unit/solver_job.h"

static struct text_spec make_spec(const char *background, const char *w, double y)
{
    static const double small[] = {1e-11, 2e-11}; /* so that a long period has few oscillations */
    return (struct text_spec){.w = w, .q = small, .q_count = 2, .a = small, .a_count = 2, .background = {background}, .y_start = {y, 0}};
}

static int find_period(const struct text_spec *spec, double *period, struct err *err)
{
    struct job *job = NULL;
    struct boundaries edges = {0};
    const int rc = text_spec_parse(spec, &job, err) || boundaries_trace(job, &edges, err);
    *period = edges.period;
    boundaries_fini(&edges);
    job_destroy(job);
    return rc;
}

static void periods_are_found(void **state)
{
    static const struct {
        const char *background, *w;
        double y, period;
    } cases[] = {
        {NULL, "cos(2*t)", 0, M_PI},
        {NULL, "cos(1e8*t)", 0, 2e-8 * M_PI},
        {NULL, "cos(1e-5*t) + sin(3e-5*t)", 0, 2e5 * M_PI},
        {NULL, "cos(t) + 0.01*cos(10*t + 1)", 0, 2 * M_PI},
        {NULL, "cos(t) + cos(1.1*t)", 0, 20 * M_PI},
        {NULL, "sign(sin(3*t) - 0.3)", 0, 2 * M_PI / 3},
        {NULL, "exp(-((mod(t, 10) - 5)/0.1)^2)", 0, 10},
        {"y'' = -y", "y^2", 1, 2 * M_PI},
        {"y'' = -y", "y*cos(3.5*t)", 1, 4 * M_PI},
        {"y'' = -y + 0.3*cos(2*t)", "y", 1, 2 * M_PI},
        {"y'' = -y - 1.25*max(y, 0)", "y", 1, M_PI * (1 + 1 / 1.5)},
        {"y'' = -4*sin(y)", "cos(y)", 0, M_PI}, /* at rest */
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct text_spec spec = make_spec(cases[i].background, cases[i].w, cases[i].y);
        struct err err = {0};
        double period = 0;
        if (find_period(&spec, &period, &err) != 0)
            fail_msg("%s: %s", cases[i].w, err.text);
        if (fabs(period - cases[i].period) > 1e-15 * cases[i].period)
            fail_msg("%s: %.17g, not %.17g", cases[i].w, period, cases[i].period);
    }
}

static void what_has_none_says_why(void **state)
{
    static const struct {
        const char *background, *w, *text;
    } cases[] = {
        {NULL, "1", "constant coefficients"},
        {NULL, "cos(t) + cos(sqrt(2)*t)", "have no common period"},
        {"y'' = -y - 0.01*y'", "y", "never returns"},
        {"y'' = y^2", "y", "the background solution"},
        {"y'' = sin(y - 1)", "y", "equilibrium"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct text_spec spec = make_spec(cases[i].background, cases[i].w, 1);
        struct err err = {0};
        double period;
        assert_int_not_equal(find_period(&spec, &period, &err), 0);
        if (strstr(err.text, cases[i].text) == NULL)
            fail_msg("%s: %s", cases[i].w, err.text);
    }
}

/* trace and period of the equation, against the table's. */
static void check_point(double phi, double k, double period, double trace)
{
    struct solver_job j;
    job_init(&j, 1, 1, 1, k * k, k * k, 1);
    j.spec.background[0] = "y'' = -sin(y)";
    j.spec.y_start[0] = phi;
    j.spec.w = "cos(y)";
    j.spec.tolerance = 1e-12;
    j.spec.time_count = 1;
    j.outputs[0] = (struct output_text){"trace", "trace"};
    j.outputs[1] = (struct output_text){"period", "period"};
    j.spec.output_count = 2;
    job_run_planned(&j);
    double off = fabs(j.field[0][0] - trace), stated = (double)j.error[0][0];
    if (getenv("TRUTH_SHOW"))
        print_message("phi %4g k %4g: off %.1e, stated %.1e; period off %.1e\n", phi, k, off,
                      stated, j.field[1][0] - period);
    const double sharp = phi < 3 ? 1e-9 : 2e-6; /* near the separatrix, the period's error counts */
    if (off > stated || stated > sharp * (1 + fabs(trace)))
        fail_msg("phi %g, k %g: trace is off by %.2g, stated %.2g", phi, k, off, stated);
    if (fabs(j.field[1][0] - period) > 1e-13 * period)
        fail_msg("phi %g: the period is off by %.2g", phi, j.field[1][0] - period);
    job_fini(&j);
}

static void preheating_is_true(void **state)
{
    char line[256];
    double phi, k, period, trace;
    int rows = 0;
    FILE *f = fopen(TRUTH_FOLDER "/background/preheating.txt", "r");
    (void)state;
    assert_non_null(f);
    while (fgets(line, sizeof line, f) != NULL)
        if (sscanf(line, "%lf %lf %lf %lf", &phi, &k, &period, &trace) == 4) {
            check_point(phi, k, period, trace);
            rows++;
        }
    fclose(f);
    assert_int_equal(rows, 208);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(periods_are_found),
        cmocka_unit_test(what_has_none_says_why),
        cmocka_unit_test(preheating_is_true),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
