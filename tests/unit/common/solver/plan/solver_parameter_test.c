/* Parameters under the user's names: starts, outputs and equations see the names, Hill's form what
 * it takes of them, and what that rounds away is part of the stated errors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/solver_job.h"
#include <math.h>

/* k^2 for a and 2 c for q, beside the same numbers as they are. */
static void test_hill_takes_functions(void **state)
{
    (void)state;
    struct solver_job own, plain;
    job_init(&own, 0, 1, 9, 0.1, 2, 70);
    job_init(&plain, 0, 2, 9, 0, 0, 70);
    own.spec.q_label = (struct text_label){.name = "c", .taken = "2*c"};
    own.spec.a_label = (struct text_label){.name = "k", .taken = "k^2"};
    own.outputs[0].text = "z(t[157]) + c*k";
    own.spec.z_start[0] = "1 + k";
    for (size_t i = 0; i < 70; i++)
        plain.a[i] = own.a[i] * own.a[i];
    plain.outputs[0].text = "z(t[157]) + q/2*sqrt(a)";
    plain.spec.z_start[0] = "1 + sqrt(a)";
    job_run(&own);
    job_run(&plain);
    for (size_t i = 0; i < 9 * 70; i++) {
        assert_true((double)own.error[0][i] < 1e-7);
        job_check_apart(&own, &plain, 0, i);
    }
    job_fini(&own);
    job_fini(&plain);
}

/* Points off the grid take the same functions. */
static void test_points(void **state)
{
    (void)state;
    struct solver_job j;
    double q[200], a[200], value[200], *field = value;
    uint8_t status[200];
    job_init(&j, 0, 1, 20, 0.1, 2, 10);
    j.spec.q_label = (struct text_label){.name = "c", .taken = "2*c"};
    j.spec.a_label = (struct text_label){.name = "k", .taken = "k^2"};
    j.spec.method = HILL_AUTO;
    job_run(&j);
    for (size_t i = 0; i < 200; i++) {
        q[i] = j.q[i / 10];
        a[i] = j.a[i % 10];
    }
    struct solver *s = solver_create(j.sweep, isa_default());
    assert_int_equal(solver_points(s, 200, q, a, &field, NULL, status, NULL, NULL), 0);
    assert_memory_equal(value, j.field[0], sizeof value);
    solver_destroy(s);
    job_fini(&j);
}

/* 1/k at 0 is none: that point fails, on the grid and off it, and no other. */
static void test_gaps(void **state)
{
    (void)state;
    struct solver_job own, plain;
    job_init(&own, 0, 1, 9, 0, 4, 81);
    job_init(&plain, 0, 1, 9, 0, 4, 81);
    own.spec.a_label = (struct text_label){.name = "k", .taken = "1/k"};
    for (size_t i = 0; i < 81; i++)
        plain.a[i] = i > 0 ? 1 / own.a[i] : 1;
    own.outputs[0].text = plain.outputs[0].text = "z(10)";
    job_run(&own);
    job_run(&plain);
    for (size_t i = 0; i < 9 * 81; i++) {
        assert_int_equal(own.status[i], i % 81 == 0 ? POINT_FAILED : plain.status[i]);
        assert_int_equal(isnan(own.field[0][i]), i % 81 == 0);
        if (i % 81 != 0)
            job_check_apart(&own, &plain, 0, i);
    }
    struct solver *s = solver_create(own.sweep, isa_default());
    double q[] = {0.5, 0.5}, k[] = {0, own.a[1]}, value[2], *field = value;
    uint8_t status[2];
    assert_int_equal(solver_points(s, 2, q, k, &field, NULL, status, NULL, NULL), 0);
    assert_true(status[0] == POINT_FAILED && status[1] != POINT_FAILED);
    assert_non_null(strstr(solver_reason(s), "not finite"));
    assert_non_null(strstr(solver_reason(s), "q = 0.5, k = 0"));
    solver_destroy(s);
    job_fini(&own);
    job_fini(&plain);
}

/* a = k^2 is rounded: after ten million radians that is off by more than all else. */
static void test_rounding_is_stated(void **state)
{
    (void)state;
    struct solver_job j;
    double times[] = {0, 100};
    job_init(&j, 0, 0, 1, 1e5, 1.1e5, 50);
    j.spec.a_label = (struct text_label){.name = "k", .taken = "k^2"};
    j.spec.times = times;
    j.spec.time_count = 2;
    j.outputs[0].text = "z(100)";
    job_run(&j);
    for (size_t i = 0; i < 50; i++) {
        long double truth = cosl((long double)j.a[i] * 100);
        job_check(&j, 0, i, (double)truth, 1e-7);
    }
    job_fini(&j);
}

/* A nonlinear equation knows the names alone, and gives the bits that a and q give. */
static void test_nonlinear(void **state)
{
    (void)state;
    struct solver_job own, plain;
    struct err err = {0};
    job_init(&own, 0, 1, 6, 0.5, 2, 40);
    job_init(&plain, 0, 1, 6, 0.5, 2, 40);
    own.spec.q_label.name = "eps";
    own.spec.a_label.name = "k";
    own.spec.equation = "z'' = -k*sin(z) - eps*z'";
    plain.spec.equation = "z'' = -a*sin(z) - q*z'";
    job_run(&own);
    job_run(&plain);
    assert_memory_equal(own.field[0], plain.field[0], 6 * 40 * sizeof(double));
    assert_memory_equal(own.error[0], plain.error[0], 6 * 40 * sizeof(float));
    own.spec.equation = "z'' = -a*z";
    struct slice_plan *none;
    struct text_slice source;
    assert_int_equal(text_plan_create(&own.spec, &source, &none, &err), -1);
    assert_non_null(strstr(err.text, "unknown name \"a\""));
    job_fini(&own);
    job_fini(&plain);
}

/* A failed point is told by its names; one without a name is not mentioned. */
static void test_reason(void **state)
{
    (void)state;
    struct solver_job j;
    job_init(&j, 0, 0, 1, 0, 2, 3);
    j.spec.q_label.name = "";
    j.spec.a_label.name = "mass";
    j.outputs[0].text = "z(1)/(mass - 1)*(mass - 1)";
    job_create(&j);
    struct solver *s = solver_create(j.sweep, isa_default());
    struct block all = {0, 1, 0, 3};
    assert_int_equal(solver_block(s, &all, j.field, j.error, j.status, NULL, NULL), 0);
    assert_int_equal(j.status[1], POINT_FAILED);
    assert_string_equal(solver_reason(s), "the output F evaluates to NaN at mass = 1");
    solver_destroy(s);
    job_fini(&j);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_hill_takes_functions),
        cmocka_unit_test(test_points),
        cmocka_unit_test(test_gaps),
        cmocka_unit_test(test_rounding_is_stated),
        cmocka_unit_test(test_nonlinear),
        cmocka_unit_test(test_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
