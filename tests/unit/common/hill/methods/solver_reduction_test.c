/* Maxima, means and crossings of a second-order equation, beside backgrounds and in any unit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/solver_job.h"

/* Numbers apart by more than both state. */
static int count_apart(const struct solver_job *x, const struct solver_job *y, size_t points)
{
    int apart = 0;
    for (size_t k = 0; k < JOB_FIELDS; k++)
        for (size_t i = 0; i < points; i++) {
            double value = x->field[k][i], other = y->field[k][i];
            double stated = (double)x->error[k][i] + (double)y->error[k][i];
            if (fabs(value - other) <= stated || (isnan(value) && isnan(other)))
                continue;
            apart++;
            fprintf(stderr, "w %s: %s at q %.17g a %.17g: %.17g and %.17g, stated %.3g\n",
                    x->spec.w, x->outputs[k].text, x->q[i / x->spec.a_count],
                    x->a[i % x->spec.a_count], value, other, stated);
        }
    return apart;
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
    assert_int_equal(count_apart(&jobs[0], &jobs[1], side * side), 0);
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
                                       cmocka_unit_test(backgrounds_make_no_difference)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
