/* See continuation.h. A piece may be the whole grid, so keeping only finished pieces is not enough.
 *
 * Points that are integrated one by one are collected while their piece runs, so the lanes stay
 * full. The other methods share work within a rectangle, and give nothing before its end. A
 * rectangle that proves slow is therefore abandoned early, and divided between the job's tiles. */
#include "client/library/continuation.h"

#include "client/library/crew.h"
#include "client/library/internal.h"
#include "client/library/piece_solver.h"
#include "common/executor/early_results.h"
#include "common/job/search_keys.h"
#include "common/job/tiles.h"
#include "common/sweep/refine.h"
#include <string.h>

#define COLLECTION_S  0.1  /* between collections; a batch that takes less needs none */
#define MEASUREMENT_S 0.05 /* of the pace of a rectangle */
#define RECTANGLE_S   2.0  /* a shorter one is not divided */
#define WASTED_SHARE  0.05 /* of the time of a rectangle, when it is abandoned */

static double read_seconds(void)
{
    return 1e-9 * (double)crew_now_ns();
}

static size_t count_solved(const uint8_t *status, size_t count)
{
    size_t solved = 0;
    for (size_t i = 0; i < count; i++)
        solved += status[i] != POINT_OPEN;
    return solved;
}

/* Without "carry", each point is a line of its own. */
static size_t find_line_length(const struct job *job)
{
    return job_has_carry(job) ? job_columns(job) : 1;
}

/* ---- points that are integrated one by one ---- */

struct collector {
    struct piece_solver *solver;
    const struct arrays *grid;
    struct early_results early;
    double last_s; /* of a delivery or a collection */
};

static void keep_points(void *collector, const uint64_t *index, size_t count,
                        const struct arrays *results)
{
    struct collector *c = collector;
    const struct job *job = c->solver->job;
    if (results->value[0] == c->grid->value[0] + index[0] * job_output_values(job, 0))
        memcpy(c->grid->status + index[0], results->status, count); /* solved in place */
    else
        for (size_t i = 0; i < count; i++)
            arrays_copy(job, results, i, 1, c->grid, (size_t)index[i]);
    for (size_t k = 0; k < job->output_count; k++)
        c->solver->executor->causes |= model_outputs_get_causes(c->early.batch.outputs, k);
    c->last_s = read_seconds();
}

/* An interrupt may end the solver between two yields, so the last yield cannot be awaited. */
static bool collect_points(void *collector, double fraction)
{
    struct collector *c = collector;
    (void)fraction;
    if (read_seconds() >= c->last_s + COLLECTION_S || atomic_load(&c->solver->piece.tally->stop)) {
        early_results_collect(&c->early);
        c->last_s = read_seconds();
    }
    return false;
}

/* Solves them in lists of whole lines, whose temporary arrays are of bounded size. */
static int fill_open_points(struct collector *c, const struct part *part, struct err *err)
{
    const struct job *job = c->solver->job;
    const size_t total = part_count_points(part), line = find_line_length(job);
    const size_t unit = line * JOB_NARROW_LANES, most = (arrays_count_batch(job) / unit + 1) * unit;
    uint64_t *index AUTO_FREE = mem_alloc(most < total ? most : total, sizeof *index);
    int rc = 0;
    for (size_t i = 0; rc == 0 && i < total;) {
        size_t count = 0;
        for (; i < total && count < most; i++) {
            index[count] = part_find_point(part, job_columns(job), i);
            count += c->grid->status[index[count]] == POINT_OPEN;
        }
        c->early.points_left = count;
        rc = count > 0 ? piece_solver_fill_list(c->solver, index, count, c->grid, err) : 0;
    }
    return rc;
}

static int fill_points(struct piece_solver *p, const struct part *part, const struct arrays *grid,
                       bool has_kept, struct err *err)
{
    struct collector c = {.solver = p, .grid = grid, .last_s = read_seconds()};
    c.early = (struct early_results){
        .deliver = keep_points, .arg = &c, .points_left = part_count_points(part)};
    p->executor->early_results = &c.early;
    p->piece.watcher = (struct tally_watcher){collect_points, &c};
    const int rc =
        has_kept ? fill_open_points(&c, part, err) : piece_solver_fill_part(p, part, grid, err);
    p->piece.watcher = (struct tally_watcher){0};
    p->executor->early_results = NULL;
    return rc;
}

/* ---- rectangles ---- */

struct pace {
    double start_s;
    double first_s, first_fraction; /* of the first progress, which follows the setup */
    double expected_s;              /* for the whole rectangle; 0 unless it is abandoned */
};

static bool is_too_slow(void *pace, double fraction)
{
    struct pace *p = pace;
    const double now_s = read_seconds();
    if (p->first_fraction == 0) {
        p->first_s = now_s;
        p->first_fraction = fraction;
    }
    if (now_s >= p->first_s + MEASUREMENT_S && fraction > p->first_fraction) {
        const double rest_s =
            (now_s - p->first_s) * (1 - fraction) / (fraction - p->first_fraction);
        if (rest_s > RECTANGLE_S && now_s - p->start_s < WASTED_SHARE * rest_s)
            p->expected_s = rest_s;
    }
    return p->expected_s > 0;
}

/* Returns the boundary of tiles that is nearest to the middle of a range, or 0 if the range
 * contains none. The axis has `count` indices in so many blocks. */
static size_t find_cut(size_t from, size_t to, uint64_t count, uint32_t blocks)
{
    const uint64_t block = (((uint64_t)from + to) * blocks + count) / (2 * count);
    const size_t cut = (size_t)(count * block / blocks);
    return cut > from && cut < to ? cut : 0;
}

/* Returns false if the halves would repeat costly work: that of a tile, of a cell of refinement, or
 * the setup of slices that are interleaved in all rows. */
static bool bisect(const struct piece_solver *p, struct job_tile r, struct job_tile half[2])
{
    const struct plan *plan = plan_of_grid(p->executor->plan);
    size_t row = find_cut(r.row0, r.row1, job_rows(p->job), p->job->row_blocks);
    size_t column = find_cut(r.column0, r.column1, job_columns(p->job), p->job->column_blocks);
    if (plan->grid == PLAN_SLICES && plan->traits.is_interleaved) {
        const struct axis_list *setup = &plan->traits.setup_axes;
        const bool has_slices_in_columns =
            setup->axis[setup->count - 1] == plan->job->axis_count - 1;
        row = 0;
        column =
            has_slices_in_columns && r.column1 > r.column0 + 1 ? (r.column0 + r.column1) / 2 : 0;
    }
    half[0] = half[1] = r;
    if (row > 0)
        half[0].row1 = half[1].row0 = row;
    else
        half[0].column1 = half[1].column0 = column;
    return (row > 0 || column > 0) && !refine_applies(p->executor->plan);
}

struct filling {
    struct piece_solver *solver;
    const struct arrays *grid;
    bool has_kept;
};

static uint8_t *find_statuses(const struct filling *f, struct job_tile r, size_t row)
{
    return f->grid->status + row * job_columns(f->solver->job) + r.column0;
}

static size_t count_kept(const struct filling *f, struct job_tile r)
{
    size_t kept = 0;
    for (size_t row = r.row0; f->has_kept && row < r.row1; row++)
        kept += count_solved(find_statuses(f, r, row), r.column1 - r.column0);
    return kept;
}

static void reopen_rectangle(const struct filling *f, struct job_tile r)
{
    atomic_fetch_sub(&f->solver->piece.tally->done, count_kept(f, r));
    for (size_t row = r.row0; row < r.row1; row++)
        memset(find_statuses(f, r, row), POINT_OPEN, r.column1 - r.column0);
}

/* expected_s is 0 if the time of the rectangle is unknown. */
static int fill_rectangle(const struct filling *f, struct job_tile r, double expected_s,
                          struct err *err)
{
    struct piece_solver *p = f->solver;
    const struct part whole = {r, 0, 1, 1};
    const size_t kept = count_kept(f, r);
    struct job_tile half[2];
    const bool is_divisible = bisect(p, r, half);
    if (kept == part_count_points(&whole))
        return 0;
    if (is_divisible && (kept > 0 || expected_s > RECTANGLE_S))
        return fill_rectangle(f, half[0], expected_s / 2, err) == 0
                   ? fill_rectangle(f, half[1], expected_s / 2, err)
                   : -1;
    if (kept > 0)
        reopen_rectangle(f, r);
    struct pace pace = {.start_s = read_seconds()};
    p->piece.watcher = (struct tally_watcher){is_divisible ? is_too_slow : NULL, &pace};
    const int rc = piece_solver_fill_part(p, &whole, f->grid, err);
    p->piece.watcher = (struct tally_watcher){0};
    if (rc == 0 || pace.expected_s == 0 || atomic_load(&p->piece.tally->stop))
        return rc;
    tally_withdraw(&p->piece);
    return fill_rectangle(f, r, pace.expected_s, err);
}

/* ---- a call ---- */

/* Only whole lines can be continued. A point that was collected early comes without its reason, so
 * the first failed line is solved again unless its reason is known. */
static void reopen_lines(const struct tally *tally, size_t line, uint8_t *status)
{
    for (size_t first = 0; line > 1 && first < tally->points; first += line)
        if (memchr(status + first, POINT_OPEN, line) != NULL)
            memset(status + first, POINT_OPEN, line);
    const uint8_t *failed = memchr(status, POINT_FAILED, tally->points);
    if (failed == NULL)
        return;
    const size_t point = (size_t)(failed - status);
    if (tally->reason[0] == '\0' || tally->reason_point > point)
        memset(status + point / line * line, POINT_OPEN, line);
}

void continuation_begin(struct continuation *c, struct tally *tally)
{
    atomic_store(&tally->done, c->kept);
    atomic_store(&tally->causes, c->causes);
    tally->reason_point = c->reason_point;
    memcpy(tally->reason, c->reason, sizeof c->reason);
    c->done = 0;
    tally->exact_done = &c->done;
}

void continuation_end(struct continuation *c, const struct tally *tally,
                      const struct hillsweep_plan *plan, uint8_t *status)
{
    c->causes = atomic_load(&tally->causes);
    c->reason_point = tally->reason_point;
    memcpy(c->reason, tally->reason, sizeof c->reason);
    c->kept = tally->points;
    if (!atomic_load(&tally->stop))
        return;
    if (part_has_early_results(plan->job, plan->core))
        reopen_lines(tally, find_line_length(plan->job), status);
    c->kept = count_solved(status, tally->points);
}

int continuation_fill_part(const struct continuation *c, struct piece_solver *p,
                           const struct part *part, const struct arrays *grid, struct err *err)
{
    if (part_has_early_results(p->job, p->executor->plan))
        return fill_points(p, part, grid, c->kept > 0, err);
    return fill_rectangle(&(struct filling){p, grid, c->kept > 0}, part->rectangle, 0, err);
}
