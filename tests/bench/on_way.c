/* What outputs on the way cost beside z at the last time, point by point:
 * build/release/bin/on_way_bench [SIDE] [TOLERANCE]. Thread CPU time of charts in memory, the
 * median of many pairs: once with all that is prepared for a job, and once without. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "tests/unit/solver_job.h"
#include <time.h>

#define PAIRS 41

static const struct {
    const char *name, *w, *y;
} drives[] = {{"w = cos(2*t)", "cos(2*t)", NULL},
              {"client/examples/driven.json", "y", "1 + 0.3*cos(1.7*t)"}};

static const char *const outputs[] = {"max(abs(z))",    "max(z)",          "min(z)",
                                      "count(z = 0)",   "count(z > 1.25)", "first(z > 1.25)",
                                      "last(z > 1.25)", "first(z = 0)"};

static double now_ns(void)
{
    struct timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return (double)t.tv_sec * 1e9 + (double)t.tv_nsec;
}

/* A chart that is solved again and again. */
struct chart {
    struct solver_job job;
    struct solver *solver;
};

static void solve_chart(struct chart *c)
{
    const struct block all = {0, c->job.spec.q_count, 0, c->job.spec.a_count};
    solver_block(c->solver, &all, c->job.field, c->job.error, c->job.status, NULL, NULL);
}

static void open_chart(struct chart *c, int drive, const char *output, size_t side,
                       double tolerance)
{
    job_init(&c->job, 0, 4, side, -2, 7, side);
    c->job.outputs[0] = (struct output_text){"F", output};
    c->job.spec.w = drives[drive].w;
    c->job.spec.f = drives[drive].y;
    c->job.spec.y_to = 20;
    c->job.spec.y_start[0] = 1;
    c->job.spec.method = HILL_POINTWISE;
    c->job.spec.tolerance = tolerance;
    job_create(&c->job);
    c->solver = solver_create(c->job.sweep, isa_default());
    solve_chart(c);
}

static void close_chart(struct chart *c)
{
    solver_destroy(c->solver);
    job_fini(&c->job);
}

/* ns of solving, and of a chart from scratch. */
static void time_chart(struct chart *c, double ns[2])
{
    struct text_slice source;
    struct slice_plan *sweep;
    double start = now_ns();
    solve_chart(c);
    ns[0] = now_ns() - start;
    start = now_ns();
    text_plan_create(&c->job.spec, &source, &sweep, NULL);
    struct solver *solver = solver_create(sweep, isa_default());
    solver_destroy(solver);
    text_slice_fini(&source);
    ns[1] = now_ns() - start + ns[0];
}

static int by_size(const void *x, const void *y)
{
    double a = *(const double *)x, b = *(const double *)y;
    return (a > b) - (a < b);
}

static double find_median(double *x)
{
    qsort(x, PAIRS, sizeof *x, by_size);
    return x[PAIRS / 2];
}

int main(int argc, char **argv)
{
    size_t side = argc > 1 ? strtoul(argv[1], NULL, 10) : 100;
    double tolerance = argc > 2 ? strtod(argv[2], NULL) : 1e-9;
    if (side < 2 || !(tolerance > 0)) {
        fprintf(stderr, "usage: on_way_bench [SIDE] [TOLERANCE]\n");
        return 2;
    }
    for (int d = 0; d < 2; d++) {
        struct chart base, chart;
        open_chart(&base, d, "z(10)", side, tolerance);
        printf("%s, %zu^2, %g:\n  %-20s %9s %9s %14s\n", drives[d].name, side, tolerance, "",
               "ns/point", "/ z(10)", "from scratch");
        for (size_t i = 0; i < sizeof outputs / sizeof *outputs; i++) {
            double own[PAIRS], ratio[2][PAIRS], ns[2][2];
            open_chart(&chart, d, outputs[i], side, tolerance);
            for (int n = 0; n < PAIRS; n++) {
                time_chart(&base, ns[0]);
                time_chart(&chart, ns[1]);
                own[n] = ns[1][0] / (double)(side * side);
                for (int k = 0; k < 2; k++)
                    ratio[k][n] = ns[1][k] / ns[0][k];
            }
            printf("  %-20s %9.4g %9.2f %14.2f\n", outputs[i], find_median(own),
                   find_median(ratio[0]), find_median(ratio[1]));
            close_chart(&chart);
        }
        close_chart(&base);
    }
    return 0;
}
