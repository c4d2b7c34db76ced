/* Periods: what is refused because it does not have the stated period, and times far beyond it.
 * FLOQUET_SHOW=1 prints what was reached. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/solver_job.h"
#include "tests/unit/truth.h"
#include <math.h>

/* ---- what repeats itself ---- */

static const struct {
    const char *w, *u;
    double period;
    bool has_it;
} periods[] = {
    {"cos(2*t)", NULL, M_PI, true},
    {"cos(2*t)", NULL, 2 * M_PI, true},
    {"cos(2*t)", NULL, 3.14, false},
    {"cos(2*t)", NULL, 3.1415, false},
    {"cos(2*t)", NULL, 3.1415926535, true}, /* rounded */
    {"cos(2*t)", NULL, 3, false},
    {"mod(t, 1)", NULL, 1, true},
    {"step(0.01 - mod(t, 1))", NULL, 1, true},
    {"t", NULL, 1, false},
    {"cos(2*t)", "cos(t)", M_PI, false},
    {"cos(2*t)", "cos(t)", 2 * M_PI, true},
};

static void check_period(struct solver_job *j, bool has_it)
{
    struct err err = {0};
    j->outputs[0].text = "trace";
    int rc = text_spec_parse(&j->spec, &j->source.job, &err);
    if ((rc == 0) != has_it ||
        (rc != 0 && (strstr(err.text, "stated period") == NULL || strcmp(err.path, "period") != 0 ||
                     err.code != ERR_JOB_REFUSED)))
        fail_msg("%s, period %.17g: %d %s: %s", j->spec.w, j->spec.period, rc, err.path, err.text);
    job_fini(j);
}

static void test_what_repeats_itself(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof periods / sizeof *periods; i++) {
        struct solver_job j;
        job_init(&j, 0, 1, 2, 0, 1, 2);
        j.spec.w = periods[i].w;
        j.spec.u = periods[i].u;
        j.spec.period = periods[i].period;
        check_period(&j, periods[i].has_it);
    }
}

/* Of a table nobody knows how good it is: it has to repeat itself as well as straight lines tell.
 */
static void test_tables_that_repeat_themselves(void **state)
{
    (void)state;
    static const struct {
        size_t rows;
        double wrong;
    } tables[] = {{121, 3}, {4001, 3.14}};
    for (size_t n = 0; n < 4; n++) {
        static double w[4001];
        struct solver_job j;
        const size_t rows = tables[n / 2].rows;
        job_init(&j, 0, 1, 2, 0, 1, 2);
        double *t = linspace(-2, 10, rows);
        for (size_t i = 0; i < rows; i++)
            w[i] = cos(2 * t[i]);
        j.spec.w = "W(t)";
        j.spec.table = (struct table_rows){INTERPOLATION_CSPLINE, t, w, .count = rows};
        j.spec.period = n % 2 == 0 ? M_PI : tables[n / 2].wrong;
        check_period(&j, n % 2 == 0);
        free(t);
    }
}

/* ---- long times ---- */


static int by_size(const void *x, const void *y)
{
    double a = *(const double *)x, b = *(const double *)y;
    return (a > b) - (a < b);
}

/* The table of time 200, from one period or half of it. */
static void check_long(const struct truth *truth, double tolerance,
                       double period)
{
    struct solver_job j, pair;
    double times[] = {0, 200}, ratio[512];
    job_init(&j, 0, 4, 100, -2, 7, 100);
    j.spec.period = period;
    j.spec.times = times;
    j.spec.time_count = 2;
    j.spec.tolerance = tolerance;
    j.outputs[0].text = "z(200)";
    j.outputs[1] = (struct output_text){"dz", "z'(t[1])"};
    j.outputs[2] = (struct output_text){"l", "lnabs(z(t[1]))"};
    j.spec.output_count = 3;
    job_run(&j);
    job_init(&pair, 0, 4, 100, -2, 7, 100);
    pair.spec = j.spec;
    pair.spec.z_start[1] = "i";
    pair.spec.outputs = (struct output_text[]){{"u", "im(z(t[1]))"}, {"du", "im(z'(t[1]))"}};
    pair.spec.output_count = 2;
    job_run(&pair);
    for (size_t n = 0; n < truth->count; n++) {
        const struct truth_row *r = &truth->row[n];
        size_t i = (size_t)r->iq * 100 + (size_t)r->ia;
        double size = 1 + hypot(r->z, r->dz / r->omega);
        double allowed = tolerance * size + 16 * 0x1p-53 * r->kappa;
        assert_true(j.status[i] == POINT_DONE || j.status[i] == POINT_LIMITED);
        job_check(&j, 0, i, r->z, allowed);
        job_check(&j, 1, i, r->dz, INFINITY);
        job_check(&pair, 0, i, r->u, INFINITY);
        job_check(&pair, 1, i, r->du, INFINITY);
        job_check(&j, 2, i, log(fabs(r->z)), INFINITY);
        ratio[n] =
            (double)j.error[0][i] / fmax(fabs(j.field[0][i] - r->z), 1e-3 * tolerance * size);
    }
    qsort(ratio, truth->count, sizeof *ratio, by_size);
    double sharpness = ratio[truth->count / 2];
    if (getenv("FLOQUET_SHOW") != NULL)
        print_message("%g, period %.3g: stated / true %.3g\n", tolerance,
                      period, sharpness);
    if (!(sharpness < 300)) /* at 1e-12 roundings are what is stated */
        fail_msg("%g: the stated error is %.3g times too large", tolerance, sharpness);
    job_fini(&j);
    job_fini(&pair);
}

static void test_long_times(void **state)
{
    static const double tolerances[] = {1e-6, 1e-9, 1e-12};
    struct truth truth;
    (void)state;
    truth_read(&truth, "mathieu_long");
    assert_int_equal(truth.count, 100);
    for (size_t t = 0; t < 3; t++)
        check_long(&truth, tolerances[t], t == 1 ? 2 * M_PI : M_PI);
}

/* The errors of a table of one period reach the monodromy matrix, and are stated. */
static void test_interpolated(void **state)
{
    static const enum interpolation kinds[] = {INTERPOLATION_CSPLINE, INTERPOLATION_PERIODIC};
    (void)state;
    for (int n = 0; n < 2; n++) {
        struct solver_job j[2];
        double most = 0;
        for (int k = 0; k < 2; k++) {
            job_init(&j[k], 0, 4, 100, -2, 7, 100);
            j[k].spec.period = M_PI;
            j[k].spec.tolerance = k == 0 ? 1e-9 : 1e-12;
            j[k].outputs[0].text = "trace";
            j[k].outputs[1] = (struct output_text){"l", "200*mu"};
            j[k].spec.output_count = 2;
            if (k == 0)
                job_tabulate(&j[k], kinds[n], 201, M_PI);
            job_run(&j[k]);
        }
        for (size_t i = 0; i < 100 * 100; i++) {
            job_check_apart(&j[0], &j[1], 0, i);
            job_check_apart(&j[0], &j[1], 1, i);
            most = fmax(most, fabs(j[0].field[1][i] - j[1].field[1][i]));
        }
        assert_true(most > 1e-7); /* it is there */
        job_fini(&j[0]);
        job_fini(&j[1]);
    }
}

/* ---- a first time that is not 0, several times, and the end of a period ---- */

static void test_times(void **state)
{
    static const char *const texts[] = {"z(1 + 2*pi)", "z'(30)", "z(17)",  "lnabs(z(21.5))",
                                        "z(2.5)",      "z(30)",  "z'(17)", "z(1+pi)"};
    struct solver_job direct, late;
    (void)state;
    for (int kind = 0; kind < 2; kind++) {
        struct solver_job *j = kind == 0 ? &direct : &late;
        job_init(j, 0, 4, 20, -2, 7, 25);
        static double times[] = {1, 2};
        j->spec.times = times;
        j->spec.time_count = 2;
        j->spec.damping = "0.02*sin(2*t)^2";
        j->spec.period = kind == 0 ? 0 : M_PI;
        j->spec.z_start[0] = "1 + a^2";
        j->spec.z_start[1] = "q - 1";
        for (size_t k = 0; k < 8; k++)
            j->outputs[k] = (struct output_text){"x", texts[k]};
        j->spec.output_count = 8;
        job_run(j);
    }
    for (size_t k = 0; k < 8; k++)
        for (size_t i = 0; i < 500; i++) {
            double apart = fabs(direct.field[k][i] - late.field[k][i]);
            double stated = (double)direct.error[k][i] + (double)late.error[k][i];
            if (!(apart <= stated) || !(stated < 1e-8 * (1 + fabs(late.field[k][i]) * 10)))
                fail_msg("%s, point %zu: %.17g and %.17g, stated %.3g", texts[k], i,
                         direct.field[k][i], late.field[k][i], stated);
        }
    job_fini(&direct);
    job_fini(&late);
}

/* 0.3 is not three times 0.1, but only as far as rounding knows. */
static void test_times_that_are_almost_periods(void **state)
{
    static const char *const texts[] = {"z(0.3)", "z(0.7)", "z(0.35)", "z'(1.7)", "z(0.1)"};
    double times[] = {0, 1};
    (void)state;
    struct solver_job direct, late;
    for (int kind = 0; kind < 2; kind++) {
        struct solver_job *j = kind == 0 ? &direct : &late;
        job_init(j, 0, 40, 12, -20, 70, 25);
        j->spec.w = "cos(20*pi*t) + 0.3*sin(20*pi*t)";
        j->spec.times = times;
        j->spec.time_count = 2;
        j->spec.period = kind == 0 ? 0 : 0.1;
        for (size_t k = 0; k < 5; k++)
            j->outputs[k] = (struct output_text){"x", texts[k]};
        j->spec.output_count = 5;
        job_run(j);
    }
    for (size_t k = 0; k < 5; k++)
        for (size_t i = 0; i < 300; i++)
            job_check_apart(&direct, &late, k, i);
    job_fini(&direct);
    job_fini(&late);
}

/* The rest of a second period is as rough as the first. */
static void test_what_is_promised(void **state)
{
    struct solver_job j, rough;
    (void)state;
    for (int kind = 0; kind < 2; kind++) {
        struct solver_job *s = kind == 0 ? &j : &rough;
        job_init(s, -8, 8, 60, -6, 27, 60);
        s->spec.period = M_PI;
        s->spec.tolerance = kind == 0 ? 1e-13 : 1e-4;
        s->outputs[0].text = "z(1.97*pi)";
        s->outputs[1] = (struct output_text){"d", "z'(1.97*pi)"};
        s->spec.output_count = 2;
        job_run(s);
    }
    for (size_t k = 0; k < 2; k++)
        for (size_t i = 0; i < 3600; i++)
            job_check(&rough, k, i, j.field[k][i], INFINITY);
    job_fini(&j);
    job_fini(&rough);
}

/* ---- forces ---- */

/* Long after the first period, against the whole way. */
static void check_forced(const char *damping, double last)
{
    struct solver_job j, whole;
    double times[] = {0, last};
    char text[4][48];
    snprintf(text[0], sizeof *text, "z(%.17g)", last);
    snprintf(text[1], sizeof *text, "z'(%.17g)", last - 0.7);
    snprintf(text[2], sizeof *text, "z(%.17g)", 12 * M_PI); /* whole periods */
    snprintf(text[3], sizeof *text, "lnabs(z(%.17g))", last);
    job_init(&j, 0, 2, 20, -0.5, 7, 40);
    for (int k = 0; k < 4; k++)
        j.outputs[k] = (struct output_text){text[k], text[k]};
    j.spec.output_count = 4;
    j.spec.damping = damping;
    j.spec.force[FORCE_ALONE] = "cos(t)^3";
    j.spec.force[FORCE_BY_Q] = "step(sin(t))";
    j.spec.z_start[0] = "0.1";
    j.spec.times = times;
    j.spec.time_count = 2;
    whole = j;
    whole.q = linspace(0, 2, 20);
    whole.a = linspace(-0.5, 7, 40);
    whole.times = NULL;
    whole.spec.outputs = whole.outputs;
    whole.spec.tolerance = 1e-13;
    j.spec.period = 2 * M_PI;
    job_run(&j);
    job_run(&whole);
    size_t rough = 0;
    for (size_t i = 0; i < 800; i++)
        for (size_t k = 0; k < 4; k++) {
            job_check_apart(&j, &whole, k, i);
            rough += !((double)j.error[k][i] <= 1e-8 * (1 + fabs(whole.field[k][i])));
        }
    assert_true(rough < 32); /* of 3200 */
    job_fini(&j);
    job_fini(&whole);
}

static void test_forced_long(void **state)
{
    (void)state;
    check_forced(NULL, 40);
    check_forced("0.05 + 0.02*cos(t)", 150);
}

/* z'' + a z = cos t, which a = 1 is in resonance with: after n periods, and a quarter. */
static void test_resonance(void **state)
{
    static const double counts[] = {10, 1000, 1e6};
    (void)state;
    for (size_t n = 0; n < 3; n++) {
        struct solver_job j;
        double times[] = {0}, last = counts[n] * 2 * M_PI + M_PI / 2;
        char text[48];
        snprintf(text, sizeof text, "z(%.17g)", last);
        job_init(&j, 0, 0, 1, 1, 4, 4);
        j.outputs[0].text = text;
        j.spec.w = "0";
        j.spec.force[FORCE_ALONE] = "cos(t)";
        j.spec.z_start[0] = "0";
        j.spec.times = times;
        j.spec.time_count = 1;
        j.spec.period = 2 * M_PI;
        job_run(&j);
        job_check(&j, 0, 0, last / 2, 1e-15 * last * last + 1e-9);
        for (size_t i = 1; i < 4; i++) {
            double a = j.a[i], t = M_PI / 2 * sqrt(a) + 2 * M_PI * fmod(counts[n] * sqrt(a), 1);
            if (n < 2)
                job_check(&j, 0, i, (0 - cos(t)) / (a - 1), 1e-9);
        }
        job_fini(&j);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_repeats_itself),
        cmocka_unit_test(test_tables_that_repeat_themselves),
        cmocka_unit_test(test_long_times),
        cmocka_unit_test(test_interpolated),
        cmocka_unit_test(test_times),
        cmocka_unit_test(test_times_that_are_almost_periods),
        cmocka_unit_test(test_what_is_promised),
        cmocka_unit_test(test_forced_long),
        cmocka_unit_test(test_resonance),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
