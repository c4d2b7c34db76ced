/* General equations whose answers are known in closed form, or to many digits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/solver_job.h"

/* An output of a solution up to the time `last`. */
static void check_output(const char *ddz, const char *z, const char *dz, const char *text,
                         double last, double tolerance, double right, double allowed)
{
    struct solver_job j;
    double times[] = {0, last};
    job_init(&j, 1, 1, 1, 1, 1, 1);
    j.outputs[0].text = text;
    j.spec.w = "0";
    j.spec.ddz = ddz;
    j.spec.z_start[0] = z;
    j.spec.z_start[1] = dz;
    j.spec.times = times;
    j.spec.time_count = 2;
    j.spec.w_to = last;
    j.spec.tolerance = tolerance;
    job_run(&j);
    job_check(&j, 0, 0, right, allowed);
    job_fini(&j);
}

/* `output`, z or dz, at the time `last`. */
static void check_end(const char *ddz, const char *z, const char *dz, const char *output,
                      double last, double tolerance, double right, double allowed)
{
    char text[32];
    snprintf(text, sizeof text, "%s(%.17g)", output, last);
    check_output(ddz, z, dz, text, last, tolerance, right, allowed);
}

/* Phase errors add up over 160 swings. */
static void test_few_digits(void **state)
{
    (void)state;
    check_end("-sin(z)", "1", "0", "z", 1000, 1e-4, -0.0274501621280459344, 1e-3);
}

/* A grid whose exact solution is cos(factor a t). Every stated error must cover the true one, and
 * be within three times the tolerance. */
static void check_cosine(const char *ddz, double factor, double last, double tolerance)
{
    enum { COUNT = 33 };
    struct solver_job j;
    char text[32];
    double times[] = {0, last};
    snprintf(text, sizeof text, "z(%.17g)", last);
    job_init(&j, 1, 1, 1, 1, 2, COUNT);
    j.outputs[0].text = text;
    j.spec.w = "0";
    j.spec.ddz = ddz;
    j.spec.times = times;
    j.spec.time_count = 2;
    j.spec.w_to = last;
    j.spec.tolerance = tolerance;
    job_run(&j);
    for (size_t i = 0; i < COUNT; i++) {
        const double error = fabs(j.field[0][i] - cos(factor * j.a[i] * last));
        const double stated = (double)j.error[0][i];
        if (!(error <= stated && stated <= 3 * tolerance))
            fail_msg("%s, a = %g: error %g, stated %g", ddz, j.a[i], error, stated);
    }
    job_fini(&j);
}

/* The Jacobian varies faster than the solution, whose series alone would allow long steps. */
static void test_smoother_than_jacobian(void **state)
{
    (void)state;
    static const char *const equations[] = {
        "-a^2*z*(1 + (z^2 + dz^2/a^2 - 1)/4)",
        "-a^2*z - 2*(z^2 + dz^2/a^2 - 1)*dz",
        "-a^2*cos(a*t) - (2 + cos(9*t))*sin(z - cos(a*t))",
        "-a^2*cos(a*t) - 4*t^2*sin(z - cos(a*t))",
    };
    for (size_t i = 0; i < sizeof equations / sizeof *equations; i++) {
        check_cosine(equations[i], 1, 20, 1e-3);
        check_cosine(equations[i], 1, 20, 1e-9);
    }
}

/* The frequency depends strongly on the amplitude, so errors grow as a power of the time. A
 * propagator that misses the direction or the speed of the flow makes them grow exponentially. */
static void test_strong_shear(void **state)
{
    (void)state;
    const char *ddz = "-a^2*z*(1 + 4*(z^2 + dz^2/a^2 - 1))";
    check_cosine(ddz, 1, 200, 1e-3);
    check_cosine(ddz, 1, 2000, 1e-3);
}

/* With t in the equation the propagators are not aligned, and perturbations stop growing. */
static void test_shear_with_time(void **state)
{
    (void)state;
    check_cosine("-a^2*z*(z^2 + dz^2/a^2) + 1e-30*t*z", 1, 15000, 1e-3);
}

/* A solution that rests at z = 1 has no range, and its rounding error is no failed linearisation. */
static void test_equilibrium(void **state)
{
    (void)state;
    check_cosine("-0.1*dz + a*(z - z^3)", 0, 30, 1e-9);
}

/* What a step could go past, however narrow: a pulse in time leaves z' = sqrt(pi), a peak with long
 * tails nearly 1, and a step of height 0.1 in the potential takes its energy. */
static void test_narrow(void **state)
{
    (void)state;
    static const double widths[] = {0.1, 1e-3, 1e-6, 1e-9};
    for (int i = 0; i < 4; i++) {
        double s = widths[i], tails = (atan(30 / s) + atan(20 / s)) / M_PI;
        char pulse[128], peak[128], hill[128];
        snprintf(pulse, sizeof pulse, "exp(-((t - 20)/%g)^2)/%g", s, s);
        snprintf(peak, sizeof peak, "%g/(pi*((t - 20)^2 + %g^2))", s, s);
        snprintf(hill, sizeof hill, "-0.05/%g*(1 - tanh((z - 5)/%g)^2)", s, s);
        check_end(pulse, "0", "0", "dz", 50, 1e-9, sqrt(M_PI), 1e-9);
        check_end(peak, "0", "0", "dz", 50, 1e-9, tails, 1e-9);
        check_end(hill, "0", "1", "dz", 50, 1e-9, sqrt(0.8), s < 1e-5 ? INFINITY : 1e-9);
    }
}

/* Series of which most terms are 0, or nearly so: the last ones do not tell how far they reach. */
static void test_gaps(void **state)
{
    (void)state;
    static const struct {
        const char *ddz, *z, *dz;
        double last, right;
    } cases[] = {
        {"6*z^2 + t", "0", "0", 2, 2.571954424999856},
        {"t - z^9", "0", "0", 3, 0.52707963346990494},
        {"t - z^9", "1e-8", "0", 3, 0.5270796394831635},
        {"-z^7", "0", "1", 10, -1.045555249120635},
        {"sin(t^7) - 0.1*z^3", "0", "0", 2, 0.22105148612850445},
        {"1e-3 - z^25", "0", "0", 100, 0.10614933584162611},
        {"cos(t) - z^11", "0", "0", 2, 1.1058648242873712},
        {"sin(t) - z^7", "0", "0", 2, 1.0729885787261118},
        {"t*sin(t) - z^5", "0", "0", 2, 1.0021279821365456},
        {"max(t - 2, 0)^9 - z^9", "0", "0", 4, 1.7696008494606588},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        check_end(cases[i].ddz, cases[i].z, cases[i].dz, "z", cases[i].last, 1e-9, cases[i].right,
                  1e-9);
    check_end("-0.5 - 3*abs(z)^3", "0", "0", "z", 1.5, 1e-4, -0.58473549754836551, 1e-4);
    check_end("-0.5 - 3*abs(z)^3", "1e-9", "0", "z", 1.5, 1e-4, -0.58473549631996469, 1e-4);
    check_end("t^16", "0", "0", "z", 1.5, 1e-6, 4.8297120262594769, 1e-6);
}

/* Contacts and springs whose force begins as a power does, from the very place where it begins. */
static void test_roots(void **state)
{
    (void)state;
    check_end("-z*sqrt(abs(z))", "0", "1", "z", 6, 1e-9, -0.4299089565694, 1e-9);
    check_end("0.1*cos(t) - max(z, 0)^1.5", "0", "0", "z", 6, 1e-9, -0.37106699262593, 1e-9);
    /* Nothing is known of what follows a moment at which there is no series, z and z' are. */
    check_end("z*dz + sqrt(t)", "1", "0.5", "z", 0.7, 1e-9, 1.686764888124168, 1e-9);
}

/* z passes the level where the equation changes, and is known to do so once each time. */
static void test_counts(void **state)
{
    (void)state;
    check_output("-z - 10*max(z - 1, 0)", "0.1", "2.5", "count(z = 1)", 9, 1e-9, 4, 1e-9);
    check_output("-z - sign(z)", "0.1", "0.5", "count(z = 0)", 9, 1e-9, 7, 1e-9);
    check_output("-sin(2*pi*mod(z, 1))", "0.2", "2", "count(sin(pi*z) = 0)", 10, 1e-9, 19, 1e-9);
}

/* A solution that decays beside one that grows, z'' = z from (-1, 1): after a while nothing is
 * known of it. */
static void test_lost(void **state)
{
    (void)state;
    struct solver_job j;
    double times[] = {0, 100};
    job_init(&j, 0, 0, 1, -1, -1, 1);
    j.outputs[0].text = "max(z, 79 < t < 80)";
    j.outputs[1] = (struct output_text){"n", "count(abs(z) > 50)"};
    j.spec.output_count = 2;
    j.spec.z_start[0] = "-1";
    j.spec.z_start[1] = "1";
    j.spec.times = times;
    j.spec.time_count = 2;
    j.spec.w_to = times[1];
    job_run(&j);
    job_check(&j, 0, 0, -exp(-80), INFINITY);
    job_check(&j, 1, 0, 0, INFINITY);
    job_fini(&j);
}

/* A switch in time, and a whole grid of which no point may be called unsolvable. */
static void test_no_false_failure(void **state)
{
    (void)state;
    struct solver_job j;
    double times[] = {0, 15};
    job_init(&j, 0, 0.9, 50, 0.5, 12, 50);
    j.outputs[0].text = "z(15)";
    j.spec.w = "0";
    j.spec.ddz = "step(t - 7.5) - 2*q*a*dz - a^2*z";
    j.spec.z_start[0] = "0";
    j.spec.times = times;
    j.spec.time_count = 2;
    j.spec.w_to = times[1];
    job_run(&j);
    for (size_t i = 0; i < 2500; i++) {
        double q = j.q[i / 50], a = j.a[i % 50], t = 7.5, d = a * sqrt(1 - q * q);
        double right = (1 - exp(-q * a * t) * (cos(d * t) + q * a / d * sin(d * t))) / (a * a);
        assert_int_equal(j.status[i], POINT_DONE);
        job_check(&j, 0, i, right, 1e-9);
    }
    job_fini(&j);
}

/* Square waves of two harmonics, which change sides at the same time but for a rounding. */
static void test_harmonics(void **state)
{
    (void)state;
    double rest = 7 - 2 * M_PI;
    check_end("sign(sin(2*t)) + sign(sin(t))", "0", "0", "z", 7, 1e-9,
              1.5 * M_PI * M_PI + rest * rest, 1e-8);
}

/* Nothing holds what is free, and a single step would take it to the end, past all that happens. */
static void test_free_motion(void **state)
{
    (void)state;
    double rest = 50 - 15 * M_PI;
    check_end("sign(sin(t))", "0", "0", "z", 50, 1e-9,
              7.5 * M_PI * M_PI + M_PI * rest - 0.5 * rest * rest, 1e-8);
    check_end("exp(500*(cos(t) - 1))", "0", "0", "z", 100, 1e-9, 89.25378358648892, 1e-7);
    check_end("sin(t/2)^50", "0", "0", "z", 50, 1e-9, 140.34000919443656, 1e-7);
}

/* At rest, and pushed by what begins as t^6. */
static void test_slow_start(void **state)
{
    (void)state;
    double pushed = 125 + 15 / 4.0 * (cos(10) - 1) - 3 / 8.0 * (cos(20) - 1) + (cos(30) - 1) / 36;
    check_end("(1 - cos(t))^3", "1", "0", "z", 10, 1e-9, 1 + pushed, 1e-6);
}

/* Light in 1e-13 s: the powers of its steps are no doubles in seconds. */
static void test_femtoseconds(void **state)
{
    (void)state;
    check_end("-1e31*z", "1", "0", "z", 1e-13, 1e-9, cos(sqrt(1e5)), 1e-8);
}

/* Dry friction takes 0.2 off each swing, and holds what it has stopped until the force exceeds it.
 */
static void test_friction(void **state)
{
    (void)state;
    static const char *const written[] = {
        "-z - 0.3*sign(dz)", "-z - 0.3*abs(dz)/dz", "-z - 0.3*dz/abs(2*dz)/0.5",
        "-z - 0.3*step(dz) + 0.3*step(-dz)", "-z - 0.2*sign(dz) + 0.1*sign(-3*dz)"};
    check_end("-z - 0.1*sign(dz)", "1", "0", "z", 9, 1e-9, 0.1 + 0.5 * cos(9), 1e-8);
    for (int i = 0; i < 5; i++) {
        check_end(written[i], "1", "0", "z", 30, 1e-9, -0.2, 1e-12);
        check_end(written[i], "1", "0", "dz", 30, 1e-9, 0, 1e-300);
    }
    /* Pulled ever harder, it goes from t = 3 on, and would rest again at t = 3 + 2 pi. */
    check_end("0.1*t - z - 0.3*sign(dz)", "0", "0", "z", 3, 1e-9, 0, 1e-15);
    check_end("0.1*t - z - 0.3*sign(dz)", "0", "0", "z", 8, 1e-9, 0.1 * (5 - sin(5)), 1e-10);
    check_end("0.1*t - z - 0.3*sign(dz)", "0", "0", "z", 15, 1e-9, 0.1 * (12 - sin(12)), 1e-10);
}

/* What decays within a moment does not count how many there are: a quick follower of cos t, which
 * is C e^(it) once it is there, and van der Pol's equation, by a series of order 28 in long double.
 */
static void test_stiff(void **state)
{
    (void)state;
    double re = 1e6 - 1, im = 1e4, by = 1e6 / (re * re + im * im);
    double follower = by * (re * cos(100) + im * sin(100));
    check_end("-1e6*(z - cos(t)) - 1e4*dz", "0", "0", "z", 100, 1e-9, follower, 1e-10);
    check_end("1000*(1 - z^2)*dz - z", "2", "0", "z", 2000, 1e-9, 1.706167732170465, 1e-9);
    check_end("1000*(1 - z^2)*dz - z", "2", "0", "z", 2000, 1e-12, 1.706167732170465, 1e-11);
}

/* What sticks to a belt leaves it when the spring is as strong as the friction, and then only
 * touches it. On another surface, z' = -z/2, a relay brings z to rest. */
static void test_slides(void **state)
{
    (void)state;
    double caught = asin(0.2), let_go = caught + (0.5 - 0.5 * (1 - cos(caught))) / 0.1;
    check_end("-z - 0.5*sign(dz - 0.1)", "0", "0", "z", 3, 1e-9,
              0.5 * (1 - cos(caught)) + 0.1 * (3 - caught), 1e-12);
    check_end("-z - 0.5*sign(dz - 0.1)", "0", "0", "z", 9, 1e-9, 0.5 + 0.1 * sin(9 - let_go),
              1e-10);
    check_end("-z - 2*sign(dz + z/2)", "1", "-0.5", "z", 20, 1e-9, exp(-10), 1e-12);
    check_end("-z - 2*sign(dz + z/2)", "1", "-0.5", "dz", 20, 1e-9, -0.5 * exp(-10), 1e-12);
}

/* A centring spring with preload and friction: ever smaller swings, infinitely many before it
 * rests.
 */
static void test_no_end(void **state)
{
    (void)state;
    struct solver_job j;
    double times[] = {0, 9}, z, *field[] = {&z};
    uint8_t status;
    job_init(&j, 1, 1, 1, 1, 1, 1);
    j.outputs[0].text = "z(9)";
    j.spec.ddz = "-sign(z) - 0.5*sign(dz)";
    j.spec.times = times;
    j.spec.time_count = 2;
    job_create(&j);
    struct solver *s = solver_create(j.sweep, isa_default());
    struct block all = {0, 1, 0, 1};
    assert_int_equal(solver_block(s, &all, field, NULL, &status, NULL, NULL), 0);
    assert_int_equal(status, POINT_FAILED);
    assert_non_null(strstr(solver_reason(s), "chattering"));
    solver_destroy(s);
    job_fini(&j);
}

/* Points leave nothing behind for those beside and after them: each is the same, bit for bit,
 * alone. */
static void check_alone(const char *ddz, size_t side)
{
    struct solver_job j;
    double times[] = {0, 20};
    job_init(&j, 0, 1, side, 0.5, 2, side);
    j.outputs[0].text = "z(20)";
    j.spec.w = "0";
    j.spec.ddz = ddz;
    j.spec.z_start[0] = "a";
    j.spec.z_start[1] = "q";
    j.spec.times = times;
    j.spec.time_count = 2;
    j.spec.w_to = times[1];
    job_run(&j);
    for (size_t i = 0; i < side * side; i += 7) {
        struct block one = {i / side, i / side + 1, i % side, i % side + 1};
        struct solver *s = solver_create(j.sweep, isa_default());
        double z, *field[] = {&z};
        float e, *error[] = {&e};
        uint8_t status;
        assert_int_equal(solver_block(s, &one, field, error, &status, NULL, NULL), 0);
        assert_memory_equal(&z, &j.field[0][i], sizeof z);
        assert_memory_equal(&e, &j.error[0][i], sizeof e);
        solver_destroy(s);
    }
    job_fini(&j);
}

static void test_alone(void **state)
{
    (void)state;
    check_alone("-max(z, 0)^1.5 - min(z, 0) - 0.1*dz", 20); /* z^1.5 has no series at 0 */
    check_alone("-z - q*sign(dz) + cos(a*t)", 20);
    check_alone("-3000*q*(dz + sin(z)) - a*z", 7);
    check_alone("(1 + q)*dz - sin(z)", 5); /* turns ever faster */
}

/* Turned faster and faster: 1,400 times within t = 5, and e^2 as often in each unit of time after.
 */
static void test_many_turns(void **state)
{
    (void)state;
    check_end("2*dz - 4*sin(z)", "1", "0", "z", 5, 1e-6, -8937.63467675596474, 1e-3);
    check_end("2*dz - 4*sin(z)", "1", "0", "dz", 5, 1e-6, -17877.8820983135982, 2e-2);
    check_end("2*dz - 4*sin(z)", "1", "0", "z", 5, 1e-10, -8937.63467675596474, 1e-6);
    /* a force in time that gets faster, on what is damped and stiff */
    check_end("1 + cos(20*t^2) - 10*dz - 25*z", "1", "0", "z", 20, 1e-7, 0.0399999166364059594,
              1e-8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_few_digits),
        cmocka_unit_test(test_smoother_than_jacobian),
        cmocka_unit_test(test_strong_shear),
        cmocka_unit_test(test_shear_with_time),
        cmocka_unit_test(test_equilibrium),
        cmocka_unit_test(test_narrow),
        cmocka_unit_test(test_gaps),
        cmocka_unit_test(test_roots),
        cmocka_unit_test(test_counts),
        cmocka_unit_test(test_lost),
        cmocka_unit_test(test_no_false_failure),
        cmocka_unit_test(test_slow_start),
        cmocka_unit_test(test_many_turns),
        cmocka_unit_test(test_free_motion),
        cmocka_unit_test(test_harmonics),
        cmocka_unit_test(test_femtoseconds),
        cmocka_unit_test(test_friction),
        cmocka_unit_test(test_slides),
        cmocka_unit_test(test_no_end),
        cmocka_unit_test(test_alone),
        cmocka_unit_test(test_stiff),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
