/* What happens on the way, as it is found for charts and beside backgrounds, against the whole
 * course of each point as one integration sees it. They agree within the errors of both. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/solver_job.h"
#include "tests/unit/setting.h"

#define SIDE 9 /* of each chart; TURNS_SIDE: another one */

/* Turns of Hill's form from node to node are for z and |z| alone, not for 2 z. */
static const char *const of_z[JOB_FIELDS] = {"max(abs(z))",     "min(z)",
                                             "max(z)",          "min(abs(z))",
                                             "first(z > 0.7)",  "last(abs(z) > .9)",
                                             "count(z < -0.4)", "count(abs(z) > 1.1)"};
/* The extrema reducer does not recognise a sum. */
static const char *const of_twice_z[JOB_FIELDS] = {"max(abs(z+z))",     "min(z+z)",
                                                   "max(z+z)",          "min(abs(z+z))",
                                                   "first(z+z > 1.4)",  "last(abs(z+z) > 1.8)",
                                                   "count(z+z < -0.8)", "count(abs(z+z) > 2.2)"};

struct chart {
    const char *w, *start[2];
    double a[2], q, last, tolerance;
};

static const struct chart charts[] = {
    {"cos(2*t)", {"1", "0"}, {-1, 7}, 4, 12, 1e-9},
    {"cos(2*t) + 0.3*sin(4*t + 1)", {"1", "1"}, {-2, 12}, 4, 7.3, 1e-6},
    {"exp(-t)*cos(5*t)", {"-1", "0"}, {-2, 7}, 8, 7.3, 1e-9},
    {"1 - 2*step(mod(t, 2) - 1)", {"-0.5", "2"}, {-1, 7}, 4, 12, 1e-12},
    {"abs(sin(t))", {"1", "0"}, {-1, 7}, 4, 12, 1e-9},
    /* A pulse between the points of a fit, and turns of w at kinks. */
    {"step(t - 2) - step(t - 2.01) + cos(t)", {"1", "0"}, {0.5, 3}, 0.4, 6, 1e-9},
    {"abs(sin(t)) + 0.1*cos(1.2345*t)", {"1", "0"}, {0.5, 3}, 0.4, 300, 1e-9},
    {"t/5 - 1", {"0", "1"}, {-2, 7}, 4, 12, 1e-9},
};

static void solve_chart(struct solver_job *j, const struct chart *c, const char *const *outputs,
                        size_t side, const double *times)
{
    job_init(j, 0, c->q, side, c->a[0], c->a[1], side);
    for (int i = 0; i < JOB_FIELDS; i++)
        j->outputs[i] = (struct output_text){outputs[i], outputs[i]};
    j->spec.output_count = JOB_FIELDS;
    j->spec.w = c->w;
    j->spec.z_start[0] = c->start[0];
    j->spec.z_start[1] = c->start[1];
    j->spec.times = times;
    j->spec.time_count = 2;
    j->spec.tolerance = c->tolerance;
    job_run(j);
}

/* Numbers apart by more than both state; scale: of the first four of y. */
static int count_apart(const struct solver_job *x, const struct solver_job *y, size_t points,
                       double scale)
{
    int apart = 0;
    for (size_t k = 0; k < JOB_FIELDS; k++)
        for (size_t i = 0; i < points; i++) {
            double by = k < 4 ? scale : 1, value = x->field[k][i], other = by * y->field[k][i];
            double stated = (double)x->error[k][i] + by * (double)y->error[k][i];
            if (fabs(value - other) <= stated || (isnan(value) && isnan(other)))
                continue;
            apart++;
            fprintf(stderr, "w %s: %s at q %.17g a %.17g: %.17g and %.17g, stated %.3g\n",
                    x->spec.w, x->outputs[k].text, x->q[i / x->spec.a_count],
                    x->a[i % x->spec.a_count], value, other, stated);
        }
    return apart;
}

static void turns_are_those_of_the_whole_course(void **state)
{
    size_t side = (size_t)setting("TURNS_SIDE", SIDE);
    int apart = 0;
    (void)state;
    for (size_t i = 0; i < sizeof charts / sizeof *charts; i++) {
        const double times[] = {0, charts[i].last};
        struct solver_job by_turns, by_steps;
        solve_chart(&by_turns, &charts[i], of_z, side, times);
        solve_chart(&by_steps, &charts[i], of_twice_z, side, times);
        apart += count_apart(&by_turns, &by_steps, side * side, 0.5);
        job_fini(&by_turns);
        job_fini(&by_steps);
    }
    assert_int_equal(apart, 0);
}

/* K changes its sign half-way between two nodes, where a series of z lacks most. */
static void turns_suffice_for_an_ion_trap(void **state)
{
    const double times[] = {0, 10 * M_PI};
    struct solver_job j;
    (void)state;
    job_init(&j, 0.5, 0.51, SIDE, 0, 0.03, SIDE);
    j.outputs[0] = (struct output_text){"top", "max(abs(z))"};
    j.spec.w = "-2*cos(2*t)";
    j.spec.times = times;
    j.spec.time_count = 2;
    job_create(&j);
    struct solver *s = solver_create(j.sweep, isa_default());
    struct block all = {0, SIDE, 0, SIDE};
    assert_int_equal(solver_block(s, &all, j.field, j.error, j.status, NULL, NULL), 0);
    assert_string_equal(solver_reason(s), "");
    solver_destroy(s);
    job_fini(&j);
}

/* The lower values of a overflow, and the others are stable over 4,000 radians. */
static void turns_suffice_for_a_long_span(void **state)
{
    const double times[] = {0, 1500};
    struct solver_job j;
    (void)state;
    job_init(&j, 0.5, 0.51, SIDE, -2, 6.5, SIDE);
    j.outputs[0] = (struct output_text){"top", "max(abs(z))"};
    j.spec.w = "cos(8*t)";
    j.spec.times = times;
    j.spec.time_count = 2;
    job_create(&j);
    struct solver *s = solver_create(j.sweep, isa_default());
    struct block all = {0, SIDE, 0, SIDE};
    assert_int_equal(solver_block(s, &all, j.field, j.error, j.status, NULL, NULL), 0);
    for (size_t i = 0; i < (size_t)SIDE * SIDE; i++)
        assert_int_equal(j.status[i], j.a[i % SIDE] < 0 ? POINT_OVERFLOW : POINT_DONE);
    solver_destroy(s);
    job_fini(&j);
}

/* sin t and cos t as a background of their own, and as what they are. */
static void backgrounds_make_no_difference(void **state)
{
    static const char *const text[] = {
        "max(abs(z))",    "min(z*z')",    "mean(z^2)",      "max(z + sin(2*t)*t/2)",
        "first(z > 0.7)", "last(z' > 0)", "count(z = 0.1)", "count(z > sin(2*t)/2, t > 3)"};
    const double times[] = {0, 12};
    const size_t side = 3;
    struct solver_job jobs[2];
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct solver_job *j = &jobs[i];
        job_init(j, 0, 2, side, -0.5, 6, side);
        for (int k = 0; k < JOB_FIELDS; k++)
            j->outputs[k] = (struct output_text){text[k], text[k]};
        j->spec.output_count = JOB_FIELDS;
        j->spec.times = times;
        j->spec.time_count = 2;
        j->spec.w = i == 0 ? "s*c" : "sin(t)*cos(t)";
        j->spec.u = i == 0 ? "s^2" : "sin(t)^2";
        j->spec.v = i == 0 ? "1 + c/3" : "1 + cos(t)/3";
        j->spec.damping = i == 0 ? "s/5" : "sin(t)/5";
        if (i == 0) {
            j->spec.background[0] = "s' = c";
            j->spec.background[1] = "c' = -s";
            j->spec.y_names[0] = "s";
            j->spec.y_names[1] = "c";
            j->spec.y_start[1] = 1;
        }
        job_run(j);
    }
    assert_int_equal(count_apart(&jobs[0], &jobs[1], side * side, 1), 0);
    for (int i = 0; i < 2; i++)
        job_fini(&jobs[i]);
}

/* z'' = -(c^2 + s^2) z = -z beside y = cos t; rates and u may have another unit of time. */
static void start_beside_cosine(struct solver_job *j, const char *const *rates, const char *u,
                                double *times, double last)
{
    times[0] = 0;
    times[1] = last;
    job_init(j, 0, 0, 1, 0, 0, 1);
    j->outputs[0] = (struct output_text){"top", "max(abs(z))"};
    j->spec.times = times;
    j->spec.time_count = 2;
    j->spec.w = "0";
    j->spec.u = u;
    j->spec.background[0] = rates[0];
    j->spec.background[1] = rates[1];
    j->spec.y_names[0] = "c";
    j->spec.y_names[1] = "s";
    j->spec.y_start[0] = 1;
}

static void backgrounds_may_be_fast(void **state)
{
    static const char *const rates[] = {"c' = -s*2^60", "s' = c*2^60"};
    struct solver_job j;
    double times[2];
    (void)state;
    start_beside_cosine(&j, rates, "(c^2 + s^2)*2^120", times, 3 * 0x1p-60);
    job_run(&j);
    job_check(&j, 0, 0, 1, 1e-9);
    job_fini(&j);
}

/* What a mean lacks beside a pole is a time, too. */
static void poles_have_errors_in_any_unit(void **state)
{
    static const char *const equation[] = {"z'' = -z", "z'' = -2^20*z"};
    static const double times[2][2] = {{0, 3}, {0, 3 * 0x1p-10}};
    const double mean = 1.7007616870960165; /* of |cos t|^(-1/2) */
    (void)state;
    for (int i = 0; i < 2; i++) {
        struct solver_job j;
        job_init(&j, 0, 0, 1, 0, 0, 1);
        j.outputs[0] = (struct output_text){"mean", "mean(1/sqrt(abs(z)))"};
        j.spec.equation = equation[i];
        j.spec.times = times[i];
        j.spec.time_count = 2;
        job_run(&j);
        job_check(&j, 0, 0, mean, 1e-6);
        assert_true((double)j.error[0][0] < 1e-3);
        job_fini(&j);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(backgrounds_may_be_fast),
                                       cmocka_unit_test(poles_have_errors_in_any_unit),
                                       cmocka_unit_test(turns_are_those_of_the_whole_course),
                                       cmocka_unit_test(turns_suffice_for_an_ion_trap),
                                       cmocka_unit_test(turns_suffice_for_a_long_span),
                                       cmocka_unit_test(backgrounds_make_no_difference)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
