/* See slice_solver.h. A part whose rows and columns follow each other like those of its block is
 * solved where it belongs, any other one apart. */
#include "common/problem/slice_solver.h"

#include "common/base/buf.h"
#include "common/leaf/encoder.h"
#include "common/problem/arrays.h"
#include "common/problem/problem.h"
#include <stdio.h>
#include <stdlib.h>

struct slice_solver {
    const struct slices *slices;
    const struct sweep *shared;
    size_t slice; /* at hand, where there is a solver or a fault */
    struct sweep *sweep;
    struct solver *solver;
    char fault[256]; /* why the slice has no solver, */
    char reason[400];
    struct arrays apart;
    size_t room; /* points of these */
};

struct slice_solver *slice_solver_create(const struct slices *s, const struct sweep *shared)
{
    struct slice_solver *solver = mem_alloc(1, sizeof *solver);
    solver->slices = s;
    solver->shared = shared;
    return solver;
}

static void drop_slice(struct slice_solver *s)
{
    solver_destroy(s->solver);
    sweep_destroy(s->sweep);
    s->solver = NULL;
    s->sweep = NULL;
    s->fault[0] = '\0';
}

void slice_solver_destroy(struct slice_solver *s)
{
    if (!s)
        return;
    drop_slice(s);
    arrays_fini(&s->apart);
    mem_free(s);
}

const char *slice_solver_reason(const struct slice_solver *s)
{
    return s->reason;
}

/* ---- slices ---- */

static void take_slice(struct slice_solver *s, size_t slice)
{
    struct problem p;
    struct err err = {0};
    double at[JOB_AXES_MAX];
    if ((s->solver || s->fault[0]) && s->slice == slice)
        return;
    drop_slice(s);
    s->slice = slice;
    if (!s->shared) {
        slices_values(s->slices, slice, at);
        int rc = problem_init(&p, s->slices->job, at, &err);
        if (rc == 0) {
            rc = sweep_create(&p.spec, &s->sweep, &err);
            problem_fini(&p);
        }
        if (rc != 0) {
            snprintf(s->fault, sizeof s->fault, "%.250s", err.text[0] ? err.text : "no reason");
            return;
        }
    }
    s->solver = solver_create(s->shared ? s->shared : s->sweep);
}

/* Keeps the first reason, with the outer values that belong to it. */
static void note_reason(struct slice_solver *s, const char *reason)
{
    double at[JOB_AXES_MAX];
    const struct job *job = s->slices->job;
    if (s->reason[0] || !reason[0])
        return;
    int len = snprintf(s->reason, sizeof s->reason, "%.250s", reason);
    const char *between = s->fault[0] ? " at" : ",";
    slices_values(s->slices, s->slice, at);
    for (size_t i = 0; i < job->axis_count && len < (int)sizeof s->reason; i++) {
        if (!s->slices->outer[i])
            continue;
        len += snprintf(s->reason + len, sizeof s->reason - (size_t)len, "%s %s = %.17g", between,
                        job->axis[i].name, at[i]);
        between = ",";
    }
}

/* ---- parts ---- */

struct rectangle {
    struct slice_solver *solver;
    struct arrays to;
    solver_yield_fn *yield;
    void *arg;
    size_t done;
};

static int on_yield(void *arg, size_t points_done)
{
    const struct rectangle *r = arg;
    return r->yield(r->arg, r->done + points_done);
}

static size_t count_points(const struct slices_part *p)
{
    return (p->q1 - p->q0) * (p->a1 - p->a0);
}

static int solve_part(const struct rectangle *r, const struct slices_part *p,
                      const struct arrays *to)
{
    struct slice_solver *s = r->solver;
    const struct block b = {p->q0, p->q1, p->a0, p->a1};
    if (!s->solver) {
        arrays_fail(to, s->slices->job, count_points(p));
        note_reason(s, s->fault);
        return 0;
    }
    if (solver_block(s->solver, &b, to->value, to->error[0] ? to->error : NULL, to->status,
                     r->yield ? on_yield : NULL, (void *)r) != 0)
        return -1;
    note_reason(s, solver_reason(s->solver));
    return 0;
}

/* Solves a part that lies apart in the arrays, and puts its points where they belong. */
static int solve_apart(const struct rectangle *r, const struct slices_part *p)
{
    struct slice_solver *s = r->solver;
    size_t width = p->a1 - p->a0, points = count_points(p);
    if (points > s->room) {
        arrays_fini(&s->apart);
        arrays_init(&s->apart, s->slices->job, points, true);
        s->room = points;
    }
    if (solve_part(r, p, &s->apart) != 0)
        return -1;
    for (size_t i = 0; i < points; i++)
        arrays_copy(s->slices->job, &s->apart, i, 1, &r->to,
                    p->place + i / width * p->down + i % width * p->right);
    return 0;
}

static int take_part(void *arg, const struct slices_part *p)
{
    struct rectangle *r = arg;
    size_t rows = p->q1 - p->q0, width = p->a1 - p->a0;
    bool in_place = (width == 1 || p->right == 1) && (rows == 1 || p->down == width);
    const struct arrays there = arrays_from(&r->to, r->solver->slices->job, p->place);
    take_slice(r->solver, p->slice);
    if ((in_place ? solve_part(r, p, &there) : solve_apart(r, p)) != 0)
        return -1;
    r->done += rows * width;
    return 0;
}

int slice_solver_solve(struct slice_solver *s, const struct job_tile *rectangle,
                       double *const *fields, float *const *errors, uint8_t *status,
                       solver_yield_fn *yield, void *arg)
{
    struct rectangle r = {.solver = s,
                          .to = arrays_borrow(s->slices->job, fields, errors, status),
                          .yield = yield,
                          .arg = arg};
    s->reason[0] = '\0';
    return slices_cut(s->slices, rectangle, take_part, &r);
}

int slice_solver_tile(struct slice_solver *s, const struct job_tile *rectangle,
                      double *const *fields, float *const *errors, uint8_t *status,
                      struct leaf_encoder *leaves, solver_yield_fn *yield, void *arg)
{
    const struct block b = {rectangle->row0, rectangle->row1, rectangle->column0,
                            rectangle->column1};
    leaves->len = 0;
    leaves->alone = false;
    if (!job_is_plain(s->slices->job))
        return slice_solver_solve(s, rectangle, fields, errors, status, yield, arg);
    take_slice(s, 0);
    s->reason[0] = '\0';
    int rc = solver_tile(s->solver, &b, fields, errors, status, leaves, yield, arg);
    note_reason(s, solver_reason(s->solver));
    return rc;
}
