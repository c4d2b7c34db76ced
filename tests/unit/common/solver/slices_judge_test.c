/* Every stated error covers the true one, also behind a background: seeded random jobs of
 * preheating with three axes, of which the solver has but one for its sweeps, against an
 * integration of background and mode together by Runge and Kutta's rule in long double,
 * extrapolated.
 *
 * JUDGE_JOBS=1000 solves so many jobs, JUDGE_SEED=7 others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/executor/executor.h"

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/setting.h"

enum {
    JOBS = 25,
    SIDE = 2, /* values of each axis: 200 points in all */
    POINTS = SIDE * SIDE * SIDE,
    STEPS = 8000,
};

/* phi'' + g phi' + m^2 sin(phi) = 0, z'' + c z' + [k^2 + m^2 cos(phi)] z = 0 */
struct mode {
    long double g, m, phi, c, k;
};

struct state {
    long double x[4]; /* phi, phi', z, z' */
};

static struct state find_rates(const struct mode *p, const struct state *s)
{
    long double m2 = p->m * p->m;
    return (struct state){{s->x[1], -p->g * s->x[1] - m2 * sinl(s->x[0]), s->x[3],
                           -p->c * s->x[3] - (p->k * p->k + m2 * cosl(s->x[0])) * s->x[2]}};
}

static struct state add_states(const struct state *s, long double h, const struct state *by)
{
    struct state out;
    for (int i = 0; i < 4; i++)
        out.x[i] = s->x[i] + h * by->x[i];
    return out;
}

static long double integrate_mode(const struct mode *p, long double t, int steps)
{
    struct state s = {{p->phi, 0, 1, 0}};
    long double h = t / steps;
    for (int n = 0; n < steps; n++) {
        struct state a = find_rates(p, &s), at = add_states(&s, h / 2, &a);
        struct state b = find_rates(p, &at);
        at = add_states(&s, h / 2, &b);
        struct state c = find_rates(p, &at);
        at = add_states(&s, h, &c);
        struct state d = find_rates(p, &at);
        for (int i = 0; i < 4; i++)
            s.x[i] += h / 6 * (a.x[i] + 2 * b.x[i] + 2 * c.x[i] + d.x[i]);
    }
    return s.x[2];
}

/* Steele, Lea, Flood: Fast splittable pseudorandom number generators. */
static double draw_number(uint64_t *seed, double from, double to)
{
    uint64_t x = *seed += 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return from + (to - from) * (double)((x ^ x >> 31) >> 11) * 0x1p-53;
}

struct drawn {
    double g, m, t, phi[SIDE], c[SIDE], k[SIDE];
    char text[1024];
};

static void draw_job(uint64_t *seed, struct drawn *d)
{
    d->g = draw_number(seed, 0, 0.2);
    d->m = draw_number(seed, 0.5, 2);
    d->t = draw_number(seed, 5, 20);
    for (int i = 0; i < SIDE; i++) {
        d->phi[i] = draw_number(seed, 0.1, 3);
        d->c[i] = draw_number(seed, 0, 0.3);
        d->k[i] = draw_number(seed, 0, 3);
    }
    snprintf(d->text, sizeof d->text,
             "{\"let\": {\"m\": %.17g, \"g\": %.17g},"
             "\"y\": {\"ddy\": \"-g*dy - m^2*sin(y)\", \"start\": [\"phi0\", 0]},"
             "\"z\": {\"ddz\": \"-c*dz - (k^2 + m^2*cos(y))*z\", \"t\": %.17g},"
             "\"grid\": {\"phi0\": [%.17g, %.17g], \"c\": [%.17g, %.17g], \"k\": [%.17g, %.17g]},"
             "\"output\": {\"F\": \"z(t[1])\"}}",
             d->m, d->g, d->t, d->phi[0], d->phi[1], d->c[0], d->c[1], d->k[0], d->k[1]);
}

static void judge_point(const struct drawn *d, int i, double value, double stated)
{
    const struct mode mode = {d->g, d->m, d->phi[i / 4], d->c[i / 2 % 2], d->k[i % 2]};
    long double rough = integrate_mode(&mode, d->t, STEPS);
    long double fine = integrate_mode(&mode, d->t, 2 * STEPS);
    long double truth = fine + (fine - rough) / 15, doubt = fabsl(truth - fine);
    long double off = fabsl((long double)value - truth);
    if (!(off <= (long double)stated + doubt && stated < 1e-5 * (1 + fabs(value))))
        fail_msg("%s\npoint %d: %.17g, not %.17Lg: off by %.3Lg, stated %.3g, doubt %.3Lg", d->text,
                 i, value, truth, off, stated, doubt);
}

static void test_errors_are_covered(void **state)
{
    uint64_t seed = (uint64_t)setting("JUDGE_SEED", 1);
    (void)state;
    for (int n = 0; n < setting("JUDGE_JOBS", JOBS); n++) {
        struct drawn d;
        struct job *job;
        struct err err;
        struct plan *plan;
        struct executor e;
        double value[POINTS];
        float stated[POINTS];
        uint8_t status[POINTS];
        draw_job(&seed, &d);
        if (job_parse(d.text, strlen(d.text), NULL, &job, &err) != 0)
            fail_msg("%s: %s", err.path, err.text);
        assert_int_equal(plan_create(job, NULL, &plan, &err), 0);
        executor_init(&e, plan);
        const struct arrays out = {{value}, {stated}, status};
        const struct job_tile all = {0, POINTS / SIDE, 0, SIDE};
        assert_int_equal(executor_block(&e, &all, &out, NULL, &(struct progress){0}, &err), 0);
        for (int i = 0; i < POINTS; i++)
            judge_point(&d, i, value[i], (double)stated[i]);
        executor_fini(&e);
        plan_destroy(plan);
        job_destroy(job);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_errors_are_covered)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
