/* See job_solver.h. */
#include "worker/compute/job_solver.h"

#include "common/base/arena.h"
#include "common/problem/problem.h"
#include "common/problem/slice_solver.h"
#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* Samples of w, for w.npy: all knots if that is not too many; where there are none, the first. */
enum { SAMPLES_MIN = 2001, SAMPLES_MAX = 1 << 18 };

struct workspace {
    struct arena arena;
    struct slice_solver *solver; /* NULL until it is needed */
};

struct job_solver {
    struct buf document;
    struct job *job;
    struct slices slices;
    struct arena sweep_arena;
    struct sweep *sweep; /* of a job of one slice; else NULL */
    struct buf table;
    unsigned threads;
    struct workspace *workspaces; /* [thread], made and used by that thread alone */
};

struct job_solver *job_solver_create(struct buf *document, unsigned threads)
{
    struct job_solver *s = mem_alloc(1, sizeof *s);
    s->document = *document;
    *document = (struct buf){0};
    s->threads = threads;
    s->workspaces = mem_alloc(threads, sizeof *s->workspaces);
    return s;
}

void job_solver_destroy(struct job_solver *s)
{
    if (!s)
        return;
    for (unsigned i = 0; i < s->threads; i++)
        arena_fini(&s->workspaces[i].arena);
    mem_free(s->workspaces);
    arena_release(&s->sweep_arena);
    sweep_destroy(s->sweep);
    job_destroy(s->job);
    buf_fini(&s->document);
    buf_fini(&s->table);
    mem_free(s);
}

/* u32 sample_count, the samples (t, w), the solver's bytes. A job of several slices has no drive
 * that all points share: no samples, no bytes. */
static int make_table(void *arg, struct err *err)
{
    struct job_solver *s = arg;
    size_t max = SAMPLES_MIN;
    if (!s->sweep) {
        buf_add(&s->table, &(uint32_t){0}, sizeof(uint32_t));
        return 0;
    }
    if (max < s->job->knots)
        max = s->job->knots;
    if (max < s->job->table_count)
        max = s->job->table_count;
    if (max > SAMPLES_MAX)
        max = SAMPLES_MAX;
    double *t = mem_alloc(max, sizeof *t), *w = mem_alloc(max, sizeof *w);
    uint32_t count = (uint32_t)sweep_drive_samples(s->sweep, max, t, w);
    buf_add(&s->table, &count, sizeof count);
    for (uint32_t i = 0; i < count; i++) {
        buf_add(&s->table, &t[i], sizeof t[i]);
        buf_add(&s->table, &w[i], sizeof w[i]);
    }
    mem_free(t);
    mem_free(w);
    size_t len;
    unsigned char *segments = sweep_table_encode(s->sweep, &len);
    buf_add(&s->table, segments, len);
    mem_free(segments);
    if (s->table.len <= WIRE_BLOB_MAX)
        return 0;
    err_set(err, ERR_JOB_REFUSED, "w(t) takes %zu bytes as a table, %u can travel", s->table.len,
            WIRE_BLOB_MAX);
    return err_hint(err, "fewer knots, or interpolation exact");
}

static int make_sweep(void *arg, struct err *err)
{
    struct job_solver *s = arg;
    struct problem p;
    slices_init(&s->slices, s->job);
    if (s->slices.count > 1)
        return problem_check(s->job, err);
    if (problem_init(&p, s->job, NULL, err) != 0)
        return -1;
    int rc = sweep_create(&p.spec, &s->sweep, err);
    problem_fini(&p);
    return rc;
}

static int decode_job(void *arg, struct err *err)
{
    struct job_solver *s = arg;
    return job_decode(s->document.data, s->document.len, &s->job, err);
}

int job_solver_build(struct job_solver *s, struct err *err)
{
    struct arena arena = {0};
    assert(!s->job);
    if (arena_run(&arena, decode_job, s, err) != 0) {
        s->job = NULL;
        return -1;
    }
    arena_release(&arena);
    buf_fini(&s->document);
    if (arena_run(&s->sweep_arena, make_sweep, s, err) != 0) {
        s->sweep = NULL;
        return -1;
    }
    if (arena_run(&arena, make_table, s, err) != 0) {
        s->table = (struct buf){0};
        return -1;
    }
    arena_release(&arena);
    return 0;
}

const struct job *job_solver_job(const struct job_solver *s)
{
    return s->job;
}

const struct buf *job_solver_table(const struct job_solver *s)
{
    return &s->table;
}

struct adoption {
    struct sweep *sweep;
    const unsigned char *table;
    size_t len;
    int rc;
};

static int adopt_table(void *arg, struct err *err)
{
    struct adoption *a = arg;
    a->rc = sweep_table_adopt(a->sweep, a->table, a->len, err);
    return 0; /* a refused table leaves the sweep intact */
}

int job_solver_adopt(struct job_solver *s, const void *table, size_t len, struct err *err)
{
    const unsigned char *bytes = table;
    uint32_t count;
    if (len < sizeof count)
        return err_set(err, ERR_OTHER, "the job's drive table is cut short");
    memcpy(&count, bytes, sizeof count);
    size_t start = sizeof count + (size_t)count * 2 * sizeof(double);
    if (start > len)
        return err_set(err, ERR_OTHER, "the job's drive table is cut short");
    if (!s->sweep)
        return len == sizeof count ? 0 : err_set(err, ERR_OTHER, "the job has no drive table");
    struct adoption adoption = {s->sweep, bytes + start, len - start, 0};
    if (arena_run(&s->sweep_arena, adopt_table, &adoption, err) == 0)
        return adoption.rc;
    s->sweep = NULL;
    return -1;
}

/* A piece that begins or ends within a row of its tile is up to three rectangles; the solver counts
 * points from 0 in each. */
struct progress {
    solver_yield_fn *yield;
    void *arg;
    size_t before;
};

static int on_yield(void *arg, size_t points_done)
{
    const struct progress *p = arg;
    return p->yield(p->arg, p->before + points_done);
}

static int solve_rectangle(struct slice_solver *solver, const struct job *job,
                           const struct job_tile *b, struct tile_result *out,
                           struct progress *progress)
{
    double *fields[JOB_OUTPUTS_MAX];
    float *errors[JOB_OUTPUTS_MAX];
    for (uint32_t k = 0; k < job->output_count; k++) {
        size_t before = progress->before * job_output_values(job, k);
        fields[k] = tile_result_field(out, k) + before;
        errors[k] = job->errors ? tile_result_errors(out, k) + before : NULL;
    }
    uint8_t *status = tile_result_status(out) + progress->before;
    if (tile_result_leaves(out))
        return slice_solver_tile(solver, b, fields, job->errors ? errors : NULL, status,
                                 tile_result_leaves(out), on_yield, progress);
    return slice_solver_solve(solver, b, fields, job->errors ? errors : NULL, status, on_yield,
                              progress);
}

struct piece {
    const struct job_solver *job;
    struct workspace *workspace;
    struct job_tile tile;
    size_t first, count;
    struct tile_result *out;
    struct progress progress;
};

/* Where yield stops it, progress.before stays below count. */
static int solve_piece(void *arg, struct err *err)
{
    struct piece *p = arg;
    const struct job_tile *t = &p->tile;
    size_t width = t->column1 - t->column0;
    (void)err;
    if (!p->workspace->solver)
        p->workspace->solver = slice_solver_create(&p->job->slices, p->job->sweep);
    while (p->progress.before < p->count) {
        size_t left = p->count - p->progress.before, at = p->first + p->progress.before;
        size_t row = at / width, column = at % width;
        size_t rows = 1, columns = width - column < left ? width - column : left;
        if (columns == width)
            rows = left / width;
        struct job_tile b = {t->row0 + row, t->row0 + row + rows, t->column0 + column,
                             t->column0 + column + columns};
        if (solve_rectangle(p->workspace->solver, p->job->job, &b, p->out, &p->progress))
            break;
        p->progress.before += rows * columns;
    }
    return 0;
}

int job_solver_solve(struct job_solver *s, unsigned thread, uint32_t tile, uint32_t first,
                     uint32_t count, struct tile_result *out, solver_yield_fn *yield, void *arg)
{
    assert(thread < s->threads && tile_result_points(out) == count);
    struct workspace *w = &s->workspaces[thread];
    struct piece piece = {s, w, job_tile(s->job, tile), first, count, out, {yield, arg, 0}};
    struct err err;
    if (arena_run(&w->arena, solve_piece, &piece, &err) == 0)
        return piece.progress.before < count ? JOB_SOLVER_STOPPED : 0;
    w->solver = NULL;
    return err.code == ERR_NO_MEMORY ? JOB_SOLVER_NO_MEMORY : JOB_SOLVER_STOPPED;
}
