/* Jobs with axes of the user's own: whatever the axes are, in whatever pieces, the numbers are
 * those of jobs in which outer axes are constants. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include "common/hill/internal.h"
#include "common/base/buf.h"
#include "common/executor/executor.h"

#include <cmocka.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

struct solved {
    struct job *job;
    struct plan *plan;
    struct executor executor;
    double *field;
    float *error;
    uint8_t *status;
};

static struct solved solved_create(const char *text)
{
    struct solved s = {0};
    struct err err;
    char message[1024];
    if (job_parse(text, strlen(text), NULL, &s.job, &err) != 0 ||
        plan_create(s.job, NULL, &s.plan, &err) != 0)
        fail_msg("%s", err_format(&err, message, sizeof message));
    executor_init(&s.executor, s.plan);
    s.field = calloc(job_points(s.job), sizeof *s.field);
    s.error = calloc(job_points(s.job), sizeof *s.error);
    s.status = calloc(job_points(s.job), 1);
    return s;
}

static void solved_destroy(struct solved *s)
{
    executor_fini(&s->executor);
    plan_destroy(s->plan);
    job_destroy(s->job);
    free(s->field);
    free(s->error);
    free(s->status);
}

/* Solves a rectangle into arrays of its own, and puts it where it belongs. */
static void solve_rectangle(struct solved *s, struct job_tile r)
{
    size_t width = r.column1 - r.column0, points = (r.row1 - r.row0) * width;
    double *field = calloc(points, sizeof *field);
    float *error = calloc(points, sizeof *error);
    uint8_t *status = calloc(points, 1);
    const struct arrays out = {{field}, {error}, status};
    struct err err;
    assert_int_equal(executor_block(&s->executor, &r, &out, &(struct progress){0}, &err), 0);
    for (size_t i = 0; i < points; i++) {
        size_t at = (r.row0 + i / width) * job_columns(s->job) + r.column0 + i % width;
        s->field[at] = field[i];
        s->error[at] = error[i];
        s->status[at] = status[i];
    }
    free(field);
    free(error);
    free(status);
}

static void solve_whole(struct solved *s)
{
    solve_rectangle(s, (struct job_tile){0, job_rows(s->job), 0, job_columns(s->job)});
}

/* In bands of rows that end anywhere, each cut in the middle. */
static void solve_in_pieces(struct solved *s, size_t rows)
{
    size_t last = job_rows(s->job), columns = job_columns(s->job);
    for (size_t row = 0; row < last; row += rows) {
        size_t end = row + rows < last ? row + rows : last;
        if (columns > 1)
            solve_rectangle(s, (struct job_tile){row, end, 0, columns / 2});
        solve_rectangle(s, (struct job_tile){row, end, columns / 2, columns});
    }
}

/* ---- the jobs ---- */

#define JOB(rhs, z, dz)                                                                            \
    "\"equations\": \"z'' = " rhs "\", \"start\": {\"z\": \"" #z "\", \"z'\": \"" #dz "\"}"
#define SIX ", \"t\": 6"

static const struct kind {
    const char *body, *grid, *output;
    size_t slices; /* 0: it is not Hill's equation */
} kinds[] = {
    {JOB("-(a + q*(cos(2*t) + c*cos(4*t)))*z", 1 + c, 0) SIX,
     "\"c\": [0, 0.1, 0.3], \"q\": [0, 0.5, 1, 2], \"a\": [1, 2, 3]", "z(t[1]) + a", 3},
    {JOB("-(a + q*cos(om*t))*z", 1, 0) SIX,
     "\"q\": [0, 0.5, 1, 2], \"om\": [1.9, 2, 2.2], \"a\": [1, 2, 3]", "om*z(t[1])", 3},
    {JOB("-(a + q*cos(om*t))*z", q, a) SIX,
     "\"q\": [0, 0.5, 1, 2], \"a\": [1, 2, 3, 4, 5], \"om\": [1.9, 2, 2.2]", "z(2*pi/om)", 3},
    {"\"equations\": [\"y'' = -(1 + c*cos(1.7*t))*y\", \"z'' = -(a + q*y)*z\"],"
     " \"start\": {\"y\": \"b\", \"y'\": 0, \"z\": 1, \"z'\": 0}" SIX,
     "\"b\": [1, 2], \"q\": [0, 0.5, 1, 2], \"c\": [0, 0.2, 0.4], \"a\": [1, 2, 3]", "z(t[1])", 6},
    {JOB("-(k^2 + g*cos(2*t))*z", 1, 0) SIX, "\"g\": [0, 0.5, 1, 2], \"k\": [1, 1.1, 1.2]",
     "k*z(t[1])", 1},
    {JOB("-(k^2 + g*cos(2*t))*z", 1, 0) SIX, "\"k\": [1, 1.1, 1.2], \"g\": [0, 0.5, 1, 2]",
     "k*z(t[1])", 1},
    {JOB("-(k^2 + m^2 + k*g*cos(2*t))*z", 1, 0) ", \"period\": \"pi\"",
     "\"k\": [1, 1.1, 1.2], \"g\": [0, 0.5, 1, 2], \"m\": [0, 1]", "trace", 0},
    {JOB("-c*z' - k*sin(z) + b", 1, 0) SIX,
     "\"b\": [0, 1], \"c\": [0, 0.1, 0.2], \"k\": [1, 1.5, 2, 3]", "z(t[1])", 0},
    {JOB("-(1.3 + q*cos(2*t))*z", 1, 0) ", \"t\": \"T\"", "\"T\": [3, 4], \"q\": [0, 1, 2]", "z(T)",
     2},
    {JOB("-(1.3 + 2*cos(2*t))*z", x, 0) SIX, "\"x\": [1, 2, 3]", "z(t[1])", 1},
};
enum { KINDS = sizeof kinds / sizeof *kinds };

static struct solved parse_kind(const struct kind *k)
{
    char text[1024];
    snprintf(text, sizeof text, "{%s, \"grid\": {%s}, \"output\": {\"F\": \"%s\"}}", k->body,
             k->grid, k->output);
    return solved_create(text);
}

static void read_point(const struct solved *s, size_t point, double at[JOB_AXES_MAX])
{
    for (size_t i = s->job->axis_count; i-- > 0;) {
        const struct job_values *v = &s->job->axis[i].values;
        at[i] = v->values[point % v->count];
        point /= v->count;
    }
}

/* The job with all axes as names of its own. */
static struct solved parse_point(const struct kind *k, const struct solved *s, size_t point)
{
    char text[1024], let[256] = "";
    double at[JOB_AXES_MAX];
    read_point(s, point, at);
    for (size_t i = 0, n = 0; i < s->job->axis_count; i++)
        n += (size_t)snprintf(let + n, sizeof let - n, "%s\"%s\": %.17g", i > 0 ? ", " : "",
                              s->job->axis[i].name, at[i]);
    snprintf(text, sizeof text, "{%s, \"let\": {%s}, \"output\": {\"F\": \"%s\"}}", k->body, let,
             k->output);
    return solved_create(text);
}

static void test_points_are_those_of_constants(void **state)
{
    (void)state;
    for (size_t k = 0; k < KINDS; k++) {
        struct solved all = parse_kind(&kinds[k]);
        assert_int_equal(all.plan->hill != NULL ? all.plan->hill->slices.count : 0,
                         kinds[k].slices);
        solve_whole(&all);
        for (size_t i = 0; i < job_points(all.job); i++) {
            struct solved one = parse_point(&kinds[k], &all, i);
            solve_whole(&one);
            double off = fabs(one.field[0] - all.field[i]);
            if (!(off <= (double)one.error[0] + (double)all.error[i] && all.error[i] < 1e-6F))
                fail_msg("%s, point %zu: %.17g, not %.17g; errors %.3g and %.3g", kinds[k].body, i,
                         all.field[i], one.field[0], (double)all.error[i], (double)one.error[0]);
            solved_destroy(&one);
        }
        solved_destroy(&all);
    }
}

static void test_pieces_are_the_whole(void **state)
{
    (void)state;
    for (size_t k = 0; k < KINDS; k++) {
        struct solved whole = parse_kind(&kinds[k]), pieces = parse_kind(&kinds[k]);
        size_t points = job_points(whole.job);
        solve_whole(&whole);
        for (size_t rows = 1; rows < 6; rows++) {
            solve_in_pieces(&pieces, rows);
            assert_memory_equal(pieces.field, whole.field, points * sizeof(double));
            assert_memory_equal(pieces.error, whole.error, points * sizeof(float));
            assert_memory_equal(pieces.status, whole.status, points);
        }
        solved_destroy(&whole);
        solved_destroy(&pieces);
    }
}

/* Slices without a sweep fail, and say at which values; the others are solved. The
 * tolerance keeps the job from the general solver. */
static void test_slices_fail_alone(void **state)
{
    (void)state;
    struct solved s = solved_create(
        "{" JOB("-(a + q*sqrt(c - t))*z", 1,
                0) ", \"t\": 2, \"tolerance\": 1e-14, \"grid\": {"
                   "\"c\": [3, 1, 2], \"q\": [1, 2], \"a\": [1]}, \"output\": {\"F\": \"z(2)\"}}");
    const struct job_tile all = {0, 6, 0, 1};
    solve_rectangle(&s, all);
    for (size_t i = 0; i < 6; i++)
        assert_int_equal(s.status[i], i / 2 == 1 ? POINT_FAILED : POINT_DONE);
    assert_non_null(strstr(s.executor.reason, " at c = 1"));
    solved_destroy(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_points_are_those_of_constants),
        cmocka_unit_test(test_pieces_are_the_whole),
        cmocka_unit_test(test_slices_fail_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
