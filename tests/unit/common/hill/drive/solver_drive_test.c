/* The drive: GSL's interpolations against GSL's integrator, tables, backgrounds, spikes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/hill/drive/table_curve.h"
#include "tests/unit/setting.h"
#include "tests/unit/solver_job.h"
#include "common/hill/drive/drive.h"
#include <gsl/gsl_errno.h>
#include <gsl/gsl_interp.h>
#include <gsl/gsl_odeiv2.h>
#include <math.h>

/* z'' + (a + q w) z = 0 with w interpolated by GSL. */
struct judge {
    const gsl_interp *interp;
    gsl_interp_accel *accel;
    const double *t, *w;
    double a, q;
};

static int derivative(double t, const double z[], double dz[], void *arg)
{
    const struct judge *j = arg;
    double w = gsl_interp_eval(j->interp, j->t, j->w, t, j->accel);
    dz[0] = z[1];
    dz[1] = -(j->a + j->q * w) * z[0];
    return GSL_SUCCESS;
}

/* rk8pd from knot to knot, so that it never steps over a kink. */
static double integrate(struct judge *j, size_t n, double to)
{
    gsl_odeiv2_system system = {derivative, NULL, 2, j};
    gsl_odeiv2_driver *d =
        gsl_odeiv2_driver_alloc_y_new(&system, gsl_odeiv2_step_rk8pd, 1e-3, 1e-14, 1e-14);
    double z[2] = {1, 0}, t = j->t[0];
    for (size_t k = 1; k < n && t < to; k++) {
        double end = j->t[k] < to ? j->t[k] : to;
        assert_int_equal(gsl_odeiv2_driver_apply(d, &t, end, z), GSL_SUCCESS);
        gsl_odeiv2_driver_reset_hstart(d, 1e-3);
    }
    gsl_odeiv2_driver_free(d);
    return z[0];
}

static const struct {
    enum interpolation kind;
    size_t knots;
} cases[] = {
    {INTERPOLATION_LINEAR, 50}, {INTERPOLATION_CSPLINE, 8},  {INTERPOLATION_CSPLINE, 301},
    {INTERPOLATION_AKIMA, 40},  {INTERPOLATION_STEFFEN, 31}, {INTERPOLATION_PERIODIC, 33},
};

static const gsl_interp_type *type_of(enum interpolation kind)
{
    const gsl_interp_type *types[] = {[INTERPOLATION_LINEAR] = gsl_interp_linear,
                                      [INTERPOLATION_CSPLINE] = gsl_interp_cspline,
                                      [INTERPOLATION_AKIMA] = gsl_interp_akima,
                                      [INTERPOLATION_STEFFEN] = gsl_interp_steffen,
                                      [INTERPOLATION_PERIODIC] = gsl_interp_cspline_periodic};
    return types[kind];
}

static void compare_with_gsl(struct solver_job *j, struct judge *judge, size_t n, double to)
{
    for (size_t i = 0; i < j->spec.q_count * j->spec.a_count; i++) {
        judge->q = j->q[i / j->spec.a_count];
        judge->a = j->a[i % j->spec.a_count];
        double z = integrate(judge, n, to);
        if (!(fabs(j->field[0][i] - z) <= 2e-11 * (1 + fabs(z))))
            fail_msg("q %g a %g: %.17g, GSL %.17g", judge->q, judge->a, j->field[0][i], z);
    }
}

static void test_kinds(void **state)
{
    (void)state;
    double period = 4 * M_PI;
    for (size_t c = 0; c < sizeof cases / sizeof *cases; c++) {
        struct solver_job j;
        size_t n = cases[c].knots;
        double *t = linspace(0, period, n), *w = malloc(n * sizeof *w);
        for (size_t i = 0; i < n; i++)
            w[i] = cos(2 * t[i]);
        w[n - 1] = cases[c].kind == INTERPOLATION_PERIODIC ? w[0] : w[n - 1];
        job_init(&j, 0, 4, 3, -1, 7, 4);
        j.spec.w = "W(t)";
        j.spec.table = (struct table_rows){cases[c].kind, t, w, .count = n};
        j.spec.tolerance = 1e-11;
        j.outputs[0].text = "z(7.85)";
        job_run(&j);
        struct judge judge = {.t = t, .w = w, .accel = gsl_interp_accel_alloc()};
        gsl_interp *interp = gsl_interp_alloc(type_of(cases[c].kind), n);
        gsl_interp_init(interp, t, w, n);
        judge.interp = interp;
        compare_with_gsl(&j, &judge, n, 7.85);
        gsl_interp_free(interp);
        gsl_interp_accel_free(judge.accel);
        free(t);
        free(w);
        job_fini(&j);
    }
}

/* GSL's curves at the Gauss points, apart from the rounding of their times. */
static void test_same_curve_as_gsl(void **state)
{
    (void)state;
    struct gauss g;
    gauss_init(&g, 4);
    for (size_t c = 0; c < sizeof cases / sizeof *cases; c++) {
        size_t n = cases[c].knots;
        double *t = calloc(n, sizeof *t), *w = calloc(n, sizeof *w);
        for (size_t i = 0; i < n; i++) {
            t[i] = -1 + 0.2 * (double)i + 0.05 * sin(9.0 * (double)i);
            w[i] = cos(2 * t[i]) + 0.1 * sin(31.0 * (double)i);
        }
        w[n - 1] = cases[c].kind == INTERPOLATION_PERIODIC ? w[0] : w[n - 1];
        struct curve curve = {0};
        struct model_table table =
            table_rows_convert((struct table_rows){cases[c].kind, t, w, .count = n});
        assert_int_equal(table_curve_build(&curve, &table, 0, 0, NULL), 0);
        model_table_fini(&table);
        assert_int_equal(curve.count, n - 1);
        gsl_interp *interp = gsl_interp_alloc(type_of(cases[c].kind), n);
        gsl_interp_init(interp, t, w, n);
        for (size_t k = 0; k + 1 < n; k++) {
            double value[4], coef[4];
            for (int i = 0; i < 4; i++)
                value[i] = gsl_interp_eval(interp, t, w, t[k] + g.x[i] * (t[k + 1] - t[k]), NULL);
            gauss_series(&g, value, coef);
            for (int i = 0; i < 4; i++) {
                double ours = curve.coef[curve.segments[k].at + (uint32_t)i];
                assert_true(fabs(ours - coef[i]) < 1e-14 * (1 + fabs(t[k])));
            }
        }
        gsl_interp_free(interp);
        curve_fini(&curve);
        free(t);
        free(w);
    }
}

/* Measured data: uneven times. */
static void test_table(void **state)
{
    (void)state;
    enum { N = 60 };
    double t[N], w[N];
    for (int i = 0; i < N; i++) {
        t[i] = -1 + i * 0.2 + 0.05 * sin(9.0 * i);
        w[i] = cos(2 * t[i]) + 0.1 * sin(31.0 * i);
    }
    struct solver_job j;
    job_init(&j, -3, 4, 3, -1, 7, 4);
    j.spec.w = "W(t)";
    j.spec.table = (struct table_rows){INTERPOLATION_CSPLINE, t, w, .count = N};
    j.times[0] = t[0];
    j.spec.time_count = 1;
    j.spec.tolerance = 1e-11;
    j.outputs[0].text = "z(10.5)";
    job_run(&j);
    struct judge judge = {.t = t, .w = w, .accel = gsl_interp_accel_alloc()};
    gsl_interp *interp = gsl_interp_alloc(gsl_interp_cspline, N);
    gsl_interp_init(interp, t, w, N);
    judge.interp = interp;
    compare_with_gsl(&j, &judge, N, 10.5);
    gsl_interp_free(interp);
    gsl_interp_accel_free(judge.accel);
    job_fini(&j);
}

/* Data that jump from knot to knot: cubics as bent as can be, in steps that are short all the same.
 */
static void test_rough_table(void **state)
{
    enum { N = 201 };
    double *t = linspace(0, 2, N), w[N];
    struct solver_job j;
    (void)state;
    for (int i = 0; i < N; i++)
        w[i] = i % 2 == 0 ? 1 : -1;
    job_init(&j, 10, 30, 3, -1, 7, 4);
    j.spec.times = t;
    j.spec.time_count = N;
    j.spec.w = "W(t)";
    j.spec.table = (struct table_rows){INTERPOLATION_STEFFEN, t, w, .count = N};
    j.spec.tolerance = 1e-13;
    j.outputs[0].text = "z(2)";
    job_run(&j);
    struct judge judge = {.t = t, .w = w, .accel = gsl_interp_accel_alloc()};
    gsl_interp *interp = gsl_interp_alloc(gsl_interp_steffen, N);
    gsl_interp_init(interp, t, w, N);
    judge.interp = interp;
    compare_with_gsl(&j, &judge, N, 2);
    gsl_interp_free(interp);
    gsl_interp_accel_free(judge.accel);
    free(t);
    job_fini(&j);
}

static double evaluate_drive(const struct solver_job *j, double t)
{
    const struct curve *w = &j->sweep->ivp.drive->w;
    return curve_eval(w, curve_find(w, t, 0), t);
}

static int source_derivative(double t, const double y[], double dy[], void *arg)
{
    (void)arg;
    dy[0] = y[1];
    dy[1] = -(1 + 0.3 * cos(1.7 * t)) * y[0];
    return GSL_SUCCESS;
}

/* At t = 900 the rounding of 1.7 t alone is 1e-13 of the cosine: y is still resolved. */
static void test_long_source(void **state)
{
    double y[2] = {1, 0}, now = 0;
    struct solver_job j;
    (void)state;
    job_init(&j, 0, 0.1, 2, 1, 2, 2);
    j.spec.background[0] = "y'' + (1 + 0.3*cos(1.7*t))*y = 0";
    j.spec.y_start[0] = 1;
    j.spec.w = "y";
    j.outputs[0].text = "z(900)";
    job_create(&j);
    gsl_odeiv2_system system = {source_derivative, NULL, 2, NULL};
    gsl_odeiv2_driver *d =
        gsl_odeiv2_driver_alloc_y_new(&system, gsl_odeiv2_step_rk8pd, 1e-3, 1e-14, 1e-14);
    for (int t = 0; t <= 900; t++) {
        if (t > now)
            assert_int_equal(gsl_odeiv2_driver_apply(d, &now, t, y), GSL_SUCCESS);
        assert_true(fabs(evaluate_drive(&j, t) - y[0]) < 1e-10);
    }
    gsl_odeiv2_driver_free(d);
    job_fini(&j);
}

static void test_samples(void **state)
{
    (void)state;
    struct solver_job j;
    job_init(&j, 0, 4, 2, -1, 7, 2);
    j.times[0] = -1;
    j.outputs[0].text = "z(12)";
    j.spec.background[0] = "y'' + 4*y = 0";
    j.spec.y_start[1] = 2;
    j.spec.w = "y^2 + y'/2";
    job_run(&j);
    for (int i = 0; i < 100; i++) {
        double t = 3 + i / 11.0, phase = 2 * (t + 1), want = sin(phase) * sin(phase) + cos(phase);
        assert_true(fabs(evaluate_drive(&j, t) - want) < 2e-14);
    }
    job_fini(&j);
}

/* z'' + [k^2 + 2/s^2 sech^2((t - 5.3)/s)] z = 0 reflects nothing: cos(k t) becomes
 * -cos(k t - 2 atan(k s)) (Poschl and Teller, 1933). */
static double after_spike(double k, double s, double t)
{
    return -cos(k * t - 2 * atan(k * s));
}

/* Jumps are found where the series of their argument meet, too: beyond t = 100 what mod rounds away
 * cuts those into halves at the very jumps. */
static void test_square_wave(void **state)
{
    enum { PERIODS = 200 };
    static const double times[] = {0, PERIODS};
    const double a = 400, q = 120;
    long double z = 1, dz = 0;
    struct solver_job j;
    (void)state;
    job_init(&j, q, q, 1, a, a, 1);
    j.outputs[0] = (struct output_text){"z", "z(200)"};
    j.spec.w = "1 - 2*step(mod(t, 1) - 0.5)";
    j.spec.times = times;
    j.spec.time_count = 2;
    job_run(&j);
    for (int half = 0; half < 2 * PERIODS; half++) {
        long double k = sqrtl(a + (half % 2 == 0 ? q : -q)), c = cosl(k / 2), s = sinl(k / 2);
        long double later = c * z + s / k * dz;
        dz = c * dz - k * s * z;
        z = later;
    }
    job_check(&j, 0, 0, (double)z, 1e-8);
    assert_true(j.error[0][0] < 1e-8F);
    job_fini(&j);
}

/* A spike of some thousandth of the span, between all the points that a series would be made of;
 * and one that no sample of w finds. */
static void test_spikes(void **state)
{
    static const struct {
        const char *w;
        double s;
        double allowed; /* the roundings of t shift a spike by 1e-16, and it is 4/s strong */
    } spikes[] = {
        {"sech((t - 5.3)/2e-4)^2/4e-8", 2e-4, 1e-9},
        {"sech((t - 5.3)/1e-7)^2/1e-14", 1e-7, 1e-2},
    };
    (void)state;
    for (size_t c = 0; c < sizeof spikes / sizeof *spikes; c++) {
        struct solver_job j;
        job_init(&j, 0, 2, 2, 0.5, 7, 14);
        j.spec.w = spikes[c].w;
        job_run(&j);
        for (size_t i = 0; i < 28; i++) {
            double k = sqrt(j.a[i % 14]), t = j.times[157];
            double truth = i < 14 ? cos(k * t) : after_spike(k, spikes[c].s, t);
            job_check(&j, 0, i, truth, spikes[c].allowed);
        }
        job_fini(&j);
    }
}

/* The same in a background. */
static void test_spike_of_f(void **state)
{
    struct solver_job j;
    (void)state;
    job_init(&j, 0, 1, 2, 1, 2, 2);
    j.spec.background[0] = "y'' + (1 + 2*sech((t - 5.3)/2e-4)^2/4e-8)*y = 0";
    j.spec.y_start[0] = 1;
    j.spec.w = "y";
    j.outputs[0].text = "z(12)";
    job_create(&j);
    for (int i = 0; i <= 1200; i++) {
        const double t = i / 100.0, want = t < 5.3 ? cos(t) : after_spike(1, 2e-4, t);
        if (fabs(t - 5.3) > 0.009)
            assert_true(fabs(evaluate_drive(&j, t) - want) < 1e-7);
    }
    job_fini(&j);
}

/* z'' + q t^(-1/3) z = 0 from z = 1, z' = 0 on, as a series in t^(5/3). */
static double after_a_pole(double q, double t)
{
    double sum = 1, term = 1;
    for (int k = 1; k < 80; k++)
        sum += term *= -q * pow(t, 5.0 / 3) / (5.0 / 3 * k * (5.0 / 3 * k - 1));
    return sum;
}

/* Where a drive is infinite, or 0/0, it is not evaluated; and how it fails in doubles close to
 * there matters to nobody who can be told the same in other words. */
static void test_ends(void **state)
{
    static const struct {
        const char *background[2], *w[2];
        double allowed;
    } drives[] = {
        {{NULL, NULL}, {"t^2/(cosh(t) - 1)", "t^2/(2*sinh(t/2)^2)"}, 1e-9},
        {{"y'' = -y", NULL}, {"(1 - y)/t^2", "(1 - cos(t))/t^2"}, 1e-7},
        {{"y'' = -(1/(cosh(t) - 1) - 2/t^2)*y", "y'' = -(0.5/sinh(t/2)^2 - 2/t^2)*y"},
         {"y", "y"},
         1e-3},
        {{"y'' = -t^2/(cosh(t) - 1)*y", "y'' = -t^2/(2*sinh(t/2)^2)*y"}, {"y", "y"}, 1e-3},
    };
    struct solver_job j[2];
    (void)state;
    for (size_t c = 0; c < sizeof drives / sizeof *drives; c++) {
        for (int k = 0; k < 2; k++) {
            job_init(&j[k], 0.1, 2, 3, 0.5, 7, 3);
            j[k].spec.background[0] = drives[c].background[k];
            j[k].spec.w = drives[c].w[k];
            j[k].spec.y_start[0] = 1;
            job_run(&j[k]);
        }
        for (size_t i = 0; i < 9; i++) {
            job_check_apart(&j[0], &j[1], 0, i);
            assert_true((double)j[0].error[0][i] <= drives[c].allowed);
        }
        job_fini(&j[0]);
        job_fini(&j[1]);
    }
    job_init(j, 0.1, 0.5, 5, 0, 0, 1);
    j->spec.w = "t^(-1/3)";
    job_run(j);
    for (size_t i = 0; i < 5; i++) {
        job_check(j, 0, i, after_a_pole(j->q[i], j->times[157]), 1e-8);
        assert_true(j->error[0][i] <= 1e-6f);
        assert_int_equal(j->status[i], POINT_DONE);
    }
    job_fini(j);
}

/* What no integral goes across is refused with its time; 1/sqrt(|t - 5|) has one. */
static void test_poles(void **state)
{
    static const struct {
        const char *background, *w;
    } poles[] = {{NULL, "1/(t - 5)"}, {NULL, "1/sin((t - 5)/4)"}, {"y'' = -y/(t - 5)^2", "y"}};
    (void)state;
    for (size_t i = 0; i < sizeof poles / sizeof *poles; i++) {
        struct solver_job j;
        struct err err;
        job_init(&j, 0, 1, 2, 1, 2, 2);
        j.spec.background[0] = poles[i].background;
        j.spec.y_start[0] = 1;
        j.spec.w = poles[i].w;
        assert_int_equal(text_plan_create(&j.spec, &j.source, &j.sweep, &err), -1);
        assert_int_equal(err.code, ERR_JOB_REFUSED);
        assert_non_null(strstr(err.text, "t = 5"));
        job_fini(&j);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_kinds),       cmocka_unit_test(test_same_curve_as_gsl),
        cmocka_unit_test(test_table),       cmocka_unit_test(test_long_source),
        cmocka_unit_test(test_samples),     cmocka_unit_test(test_spikes),
        cmocka_unit_test(test_spike_of_f),  cmocka_unit_test(test_ends),
        cmocka_unit_test(test_poles),       cmocka_unit_test(test_rough_table),
        cmocka_unit_test(test_square_wave),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
