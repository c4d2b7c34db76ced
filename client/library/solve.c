/* The whole grid, or some rows of it, in pieces that threads take one after the other. A piece is a
 * band of tiles: its results lie in one stretch of the caller's arrays and are written there. For
 * more threads than bands it is a tile, which is solved apart and copied. */
#include "client/library/internal.h"

#include "client/library/crew.h"
#include "client/library/tally.h"
#include "common/sweep/refine.h"
#include "common/sweep/sweep.h"
#include "common/job/cells.h"
#include <stdatomic.h>
#include <stdlib.h>

enum { BANDS_EACH = 2 };   /* of a thread, at least, so that none waits long for the last one */
enum { BANDS_ENOUGH = 8 }; /* of a thread, to balance the load */
enum { SERIES_VALUES = 64 }; /* of a point; with more, a tile does not fill the lanes */

struct solve {
    const struct hillsweep_plan *plan;
    struct arrays out;
    size_t from, to;       /* rows */
    size_t bands, columns; /* pieces along q and along a */
    atomic_size_t next;    /* piece */
    struct tally tally;
};

struct worker {
    struct solve *solve;
    struct executor *executor;
    struct tally_piece piece;
    struct arrays apart;
};

static int solve_piece(struct worker *w, size_t piece, struct err *err)
{
    struct solve *s = w->solve;
    size_t rows = s->to - s->from, width = job_columns(s->plan->job);
    size_t band = piece / s->columns, column = piece % s->columns;
    struct job_tile b = {s->from + rows * band / s->bands, s->from + rows * (band + 1) / s->bands,
                         width * column / s->columns, width * (column + 1) / s->columns};
    size_t offset = (b.row0 - s->from) * width + b.column0, count = b.column1 - b.column0;
    struct arrays to = s->columns > 1 ? w->apart : arrays_from(&s->out, s->plan->job, offset);
    if (sweep_tile(w->executor, s->plan->job, &b, &to, NULL,
                   &(struct progress){.yield = tally_yield, .arg = &w->piece}, err) != 0)
        return -1;
    for (size_t row = 0; s->columns > 1 && row < b.row1 - b.row0; row++)
        arrays_copy(s->plan->job, &to, row * count, count, &s->out, offset + row * width);
    tally_end(&w->piece, piece, (b.row1 - b.row0) * count, w->executor->reason);
    return 0;
}

static int solve_pieces(void *arg, struct err *err)
{
    struct worker *w = arg;
    struct solve *s = w->solve;
    const struct job *job = s->plan->job;
    size_t piece,
        longest = ((s->to - s->from) / s->bands + 1) * (job_columns(job) / s->columns + 1);
    if (s->columns > 1)
        arrays_init(&w->apart, job, longest, s->out.error[0] != NULL);
    while (!atomic_load(&s->tally.stop) &&
           (piece = atomic_fetch_add(&s->next, 1)) < s->bands * s->columns)
        if (solve_piece(w, piece, err) != 0)
            return -1;
    return 0;
}

static void run_worker(void *arg, unsigned thread)
{
    struct solve *s = arg;
    struct arena arena = {0};
    struct err err;
    struct worker w = {.solve = s,
                       .executor = executors_take(s->plan->executors, s->plan->core, &err),
                       .piece = {&s->tally, thread, 0}};
    if (!w.executor || arena_run(&arena, solve_pieces, &w, &err) != 0)
        tally_fail(&s->tally, &err);
    arena_fini(&arena);
    if (w.executor)
        executors_put(s->plan->executors, w.executor);
}

static int run_solve(struct solve *s, unsigned threads, struct hillsweep_error *error)
{
    arrays_withhold_errors(&s->out, s->plan->job, (s->to - s->from) * job_columns(s->plan->job));
    tally_ask(&s->tally);
    crew_run(threads, run_worker, s, tally_ask, &s->tally);
    return tally_result(&s->tally, s->out.status, error);
}

/* Joins tiles where each piece has a cost of its own: lanes that integrate point by point idle at
 * its end, and it visits every slice that is interleaved with others. The tiles of a time series are
 * too small to fill the lanes, and those of a single column would each fit the same leaves. */
static void choose_pieces(struct solve *s, unsigned threads)
{
    const struct plan *plan = s->plan->core;
    const struct axis_list *setup = &plan->traits.setup_axes;
    bool is_pointwise = plan->grid == PLAN_MODEL || plan->traits.is_general ||
                        job_point_values(plan->job) > SERIES_VALUES || job_columns(plan->job) == 1;
    bool is_interleaved = plan->grid == PLAN_SLICES && plan->traits.is_interleaved;
    size_t enough = threads == 1 || is_interleaved ? threads : (size_t)threads * BANDS_ENOUGH;
    if (is_interleaved && threads > 1 &&
        setup->axis[setup->count - 1] == plan->job->axis_count - 1 &&
        s->columns / BANDS_EACH >= threads)
        return; /* the columns divide the slices among the threads */
    if (threads == 1 || s->bands / BANDS_EACH >= threads)
        s->columns = 1;
    if ((is_pointwise || is_interleaved) && s->bands > enough)
        s->bands = enough;
}

int hillsweep_solve(const struct hillsweep_plan *plan, double *const *values, float *const *errors,
                    uint8_t *status, unsigned threads, hillsweep_progress *progress, void *arg,
                    struct hillsweep_error *error)
{
    const struct job *job = plan->job;
    struct solve s = {.plan = plan,
                      .out = arrays_borrow(job, values, errors, status),
                      .to = job_rows(job),
                      .bands = job->row_blocks,
                      .columns = job->column_blocks};
    threads = threads ? threads : crew_cores();
    if (refine_applies(plan->core)) {
        const struct cells cells = cells_divide(job);
        s.bands = cells.row_blocks;
        s.columns = cells.column_blocks;
    } else if (job->points == NULL) {
        choose_pieces(&s, threads);
    }
    tally_init(&s.tally, plan->layout.points, progress, arg);
    return run_solve(&s, threads, error);
}

int hillsweep_solve_rows(const struct hillsweep_plan *plan, size_t from, size_t to,
                         double *const *values, float *const *errors, uint8_t *status,
                         hillsweep_progress *progress, void *arg, struct hillsweep_error *error)
{
    struct solve s = {.plan = plan,
                      .out = arrays_borrow(plan->job, values, errors, status),
                      .from = from,
                      .to = to,
                      .bands = 1,
                      .columns = 1};
    struct err err;
    tally_init(&s.tally, (to - from) * job_columns(plan->job), progress, arg);
    if (from < to && to <= job_rows(plan->job))
        return run_solve(&s, 1, error);
    err_set(
        &err, ERR_USAGE,
        "the range of grid rows from %zu to %zu is empty or out of bounds; the grid has %zu rows",
        from, to, job_rows(plan->job));
    return result_give(-1, &err, error);
}
