/* See points.h. */
#include "client/library/points.h"

#include "client/library/tally.h"
#include "common/base/arena.h"
#include "common/base/buf.h"
#include <math.h>
#include <stdlib.h>
#include <string.h>

enum {
    PIECE_MIN = 1024,
    PIECE_MAX = 4096,    /* long, as points of an engine fill lanes together */
    PIECES_A_THREAD = 4, /* at least, where there are enough points: threads end together */
    SEEN = 61,           /* a prime: numbers of neighbouring engines differ in what is left */
};

/* Points of a piece that have an engine in common, on their way through it. */
struct group {
    struct points *points;
    struct tally_piece piece;
    size_t from, count;
    uint32_t at[PIECE_MAX]; /* from there on */
};

static unsigned find_number(const struct points *p, size_t at)
{
    return engine_list_number(p->slice->engines, p->taken[0][at], p->taken[1][at]);
}

static const struct engine *find_engine(const struct points *p, size_t at, struct err *err)
{
    return engine_list_find(p->slice->engines, &p->slice->problem.spec, p->taken[0][at],
                            p->taken[1][at], err);
}

/* Makes all engines, so that threads need not refuse any. */
static int prepare_engines(const struct points *p, struct err *err)
{
    unsigned seen[SEEN] = {0}; /* 0 is the grid's, which is there */
    for (size_t i = 0; i < p->count; i++) {
        unsigned number = find_number(p, i);
        if (seen[number % SEEN] == number)
            continue;
        if (!find_engine(p, i, err))
            return -1;
        seen[number % SEEN] = number;
    }
    return 0;
}

static size_t choose_piece(size_t count, unsigned threads)
{
    size_t share = count / PIECES_A_THREAD / (threads > 0 ? threads : 1);
    return share < PIECE_MIN ? PIECE_MIN : share < PIECE_MAX ? share : PIECE_MAX;
}

int points_prepare(struct points *p, const struct hillsweep_plan *plan,
                   const double *const *coordinate, unsigned threads, struct err *err)
{
    const struct job_slot *slot = plan->job->slot;
    bool is_plain = job_is_plain(plan->job);
    p->job = plan->job;
    if (!is_plain && !(p->room = calloc(3 * p->count + 1, sizeof *p->room)))
        return arena_no_memory(err);
    for (int i = 0; i < 2; i++) /* what is no axis is 0 */
        p->label[i] = slot[i].axis >= 0 ? coordinate[slot[i].axis] : p->room + 2 * p->count;
    memcpy(p->taken, p->label, sizeof p->taken);
    if (!is_plain)
        engine_take(p->slice->grid, p->count, p->label, p->room, p->taken);
    p->piece = choose_piece(p->count, threads);
    return prepare_engines(p, err);
}

/* Solves a group that is not one stretch of the arrays apart, and puts its numbers where they
 * belong. */
static int solve_apart(struct solver *solver, struct group *g)
{
    const struct points *p = g->points;
    const struct job *job = p->job;
    size_t each = job_point_values(job), n = g->count, from = g->from;
    double *values[JOB_OUTPUTS_MAX], *number = mem_alloc((each + 2) * n, sizeof *number);
    double *q = number + each * n, *a = q + n;
    float *errors[JOB_OUTPUTS_MAX], *error = mem_alloc(each * n, sizeof *error);
    uint8_t status[PIECE_MAX];
    for (size_t i = 0; i < n; i++) {
        q[i] = p->label[0][from + g->at[i]];
        a[i] = p->label[1][from + g->at[i]];
    }
    for (size_t k = 0, before = 0; k < job->output_count; before += job_output_values(job, k++)) {
        values[k] = number + before * n;
        errors[k] = error + before * n;
    }
    int rc = solver_points(solver, n, q, a, values, errors, status, tally_yield, &g->piece);
    for (size_t k = 0; k < job->output_count && rc == 0; k++)
        for (size_t i = 0, m = job_output_values(job, k); i < n; i++) {
            size_t to = (from + g->at[i]) * m;
            memcpy(p->values[k] + to, values[k] + i * m, m * sizeof(double));
            if (p->errors)
                memcpy(p->errors[k] + to, errors[k] + i * m, m * sizeof(float));
        }
    for (size_t i = 0; i < n && rc == 0; i++)
        p->status[from + g->at[i]] = status[i];
    mem_free(number);
    mem_free(error);
    return rc;
}

static int solve_stretch(struct solver *solver, struct group *g)
{
    const struct points *p = g->points;
    double *values[JOB_OUTPUTS_MAX];
    float *errors[JOB_OUTPUTS_MAX];
    size_t at = g->from + g->at[0];
    for (size_t k = 0; k < p->job->output_count; k++) {
        size_t before = at * job_output_values(p->job, k);
        values[k] = p->values[k] + before;
        errors[k] = p->errors ? p->errors[k] + before : NULL;
    }
    return solver_points(solver, g->count, p->label[0] + at, p->label[1] + at, values,
                         p->errors ? errors : NULL, p->status + at, tally_yield, &g->piece);
}

static void solve_group(struct solver *solver, void *arg)
{
    struct group *g = arg;
    bool is_stretch = g->at[g->count - 1] - g->at[0] == g->count - 1;
    if ((is_stretch ? solve_stretch(solver, g) : solve_apart(solver, g)) == 0)
        tally_end(&g->piece, g->from + g->at[0], g->count, solver_reason(solver));
}

/* A point of a piece that is still to be solved. */
struct open {
    uint32_t at;
    unsigned number; /* of its engine */
};

/* Moves the points that have the engine of the first one from the `count` in `open` to the group;
 * returns how many are left. Without branches, for engines of scattered points cannot be guessed.
 */
static size_t gather_group(struct group *g, struct open *open, size_t count)
{
    unsigned number = open[0].number;
    size_t left = 0;
    g->count = 0;
    for (size_t i = 0; i < count; i++) {
        struct open point = open[i];
        g->at[g->count] = point.at;
        g->count += point.number == number;
        open[left] = point;
        left += point.number != number;
    }
    return left;
}

void points_solve(void *arg, unsigned thread)
{
    struct points *p = arg;
    struct group g; /* its array is long */
    struct open open[PIECE_MAX];
    struct err err;
    g.points = p;
    g.piece = (struct tally_piece){p->tally, thread, 0};
    while ((g.from = p->piece * atomic_fetch_add(&p->next, 1)) < p->count) {
        size_t left = p->count - g.from, count = left < p->piece ? left : p->piece;
        for (uint32_t i = 0; i < count; i++)
            open[i] = (struct open){i, find_number(p, g.from + i)};
        while (count > 0 && !atomic_load(&p->tally->stop)) {
            const struct engine *e = find_engine(p, g.from + open[0].at, NULL);
            count = gather_group(&g, open, count);
            if (engine_work(e, solve_group, &g, &err) != 0)
                tally_fail(p->tally, err.code);
        }
    }
}
