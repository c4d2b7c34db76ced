/* General equations in memory, for tests/bench/general: the whole grid on one thread, and what is
 * true at some of its points (tests/unit/ode_reference.h).
 *
 *   general_bench DDZ Z DZ LAST Q0 Q1 A0 A1 SIDE TOLERANCE ...
 *
 * z'' = DDZ from z = Z, z' = DZ (expressions of a and q) to LAST, on SIDE x SIDE points. Prints
 * which points are compared, and their true z(LAST), then for each tolerance: thread CPU time of a
 * point in us, the largest error there, the largest stated error there, failed points. */
#include "common/solver/hill/solver.h"
#include "tests/unit/ode_reference.h"
#include "tests/unit/text_spec.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define SAMPLES 100
#define ROUNDS  3

struct workload {
    const char *ddz, *start[2];
    double last, *q, *a;
    size_t side;
    double truth[SAMPLES];
};

static double now_us(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e6 + (double)t.tv_nsec * 1e-3;
}

static double *make_axis(const char *from, const char *to, size_t side)
{
    double *x = malloc(side * sizeof *x), first = atof(from), last = atof(to);
    for (size_t i = 0; i < side; i++)
        x[i] = first + (last - first) * (double)i / (double)(side - 1);
    return x;
}

/* Spread over rows and columns: 7919 is a prime. */
static size_t sample_at(const struct workload *g, int i)
{
    return (size_t)i * 7919 % (g->side * g->side);
}

static double start_at(const char *text, double a, double q)
{
    static const char *const names[] = {"a", "q"};
    const struct expr_scope scope = {.variables = names, .variable_count = 2};
    struct expr *e;
    struct err err;
    if (expr_compile(text, &scope, &e, &err) != 0)
        exit(2);
    double value = expr_eval(e, (const double[]){a, q});
    expr_destroy(e);
    return value;
}

static void find_truth(struct workload *g)
{
    struct expr *e = reference_compile(g->ddz);
    for (int i = 0; i < SAMPLES; i++) {
        size_t at = sample_at(g, i);
        double q = g->q[at / g->side], a = g->a[at % g->side];
        struct reference_point p = {
            .a = a,
            .q = q,
            .start = {start_at(g->start[0], a, q), start_at(g->start[1], a, q)},
            .time = {g->last, g->last, g->last, g->last},
            .longest = 0.05};
        struct reference_answer right = reference_solve(e, &p);
        g->truth[i] = right.reached == REFERENCE_TIMES ? (double)right.state[0][0] : NAN;
        printf("%zu %.17g\n", at, g->truth[i]);
    }
    expr_destroy(e);
}

static void measure(const struct workload *g, double tolerance)
{
    char text[48];
    size_t points = g->side * g->side, failed = 0;
    double times[] = {0, g->last}, *z = malloc(points * sizeof *z), best = INFINITY;
    float *stated = malloc(points * sizeof *stated);
    uint8_t *status = malloc(points);
    const struct output_text output = {"z", text};
    snprintf(text, sizeof text, "z(%.17g)", g->last);
    const struct text_spec spec = {.w = "0",
                                    .w_to = g->last,
                                    .ddz = g->ddz,
                                    .z_start = {g->start[0], g->start[1]},
                                    .times = times,
                                    .time_count = 2,
                                    .q = g->q,
                                    .q_count = g->side,
                                    .a = g->a,
                                    .a_count = g->side,
                                    .outputs = &output,
                                    .output_count = 1,
                                    .tolerance = tolerance};
    for (int round = 0; round < ROUNDS; round++) {
        struct text_slice source;
        struct slice_plan *sweep;
        struct err err;
        double begun = now_us();
        if (text_plan_create(&spec, &source, &sweep, &err) != 0) {
            fprintf(stderr, "general_bench: %s\n", err.text);
            exit(1);
        }
        struct solver *solver = solver_create(sweep, isa_default());
        const struct block all = {0, g->side, 0, g->side};
        solver_block(solver, &all, &z, &stated, status, NULL, NULL);
        best = fmin(best, now_us() - begun);
        solver_destroy(solver);
        text_slice_fini(&source);
    }
    double off = 0, most = 0;
    for (int i = 0; i < SAMPLES; i++) {
        size_t at = sample_at(g, i);
        if (isfinite(g->truth[i])) {
            off = fmax(off, fabs(z[at] - g->truth[i]));
            most = fmax(most, (double)stated[at]);
        }
    }
    for (size_t i = 0; i < points; i++)
        failed += status[i] == POINT_FAILED;
    printf("%g %.4g %.3g %.3g %zu\n", tolerance, best / (double)points, off, most, failed);
    free(z);
    free(stated);
    free(status);
}

int main(int argc, char **argv)
{
    if (argc < 11) {
        fprintf(stderr, "usage: general_bench DDZ Z DZ LAST Q0 Q1 A0 A1 SIDE TOLERANCE ...\n");
        return 2;
    }
    struct workload g = {.ddz = argv[1],
                     .start = {argv[2], argv[3]},
                     .last = atof(argv[4]),
                     .side = (size_t)atol(argv[9])};
    g.q = make_axis(argv[5], argv[6], g.side);
    g.a = make_axis(argv[7], argv[8], g.side);
    find_truth(&g);
    for (int i = 10; i < argc; i++)
        measure(&g, atof(argv[i]));
    free(g.q);
    free(g.a);
    return 0;
}
