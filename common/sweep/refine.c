/* Refines the cells that a rectangle overlaps, and copies their points to it. */
#include "common/sweep/refine.h"

#include "common/executor/subset.h"
#include "common/solver/method/progress.h"
#include "common/sweep/refine_box.h"
#include "common/job/cells.h"
#include <string.h>

/* Adjacent cells of which only a part was requested, for a caller that proceeds row by row. */
enum { CACHED_CELLS = 32 };

struct refined_cell {
    struct job_tile bounds; /* of its box */
    struct arrays results;  /* zeros if there are none */
    char reason[sizeof((struct executor *)0)->reason];
};

struct refine_call {
    struct executor *executor;
    const struct job *job; /* the executor's plan may be that of a reduced job */
    const struct job_tile *rectangle;
    const struct arrays *out;
    struct progress *progress;
};

/* The refinement of one cell. */
struct cell_call {
    const struct refine_call *call;
    struct job_tile bounds;
    size_t wanted;            /* points that lie in the call's rectangle */
    struct progress progress; /* counts the solved points */
    struct err *err;
};

static size_t count_columns(const struct job_tile *r)
{
    return r->column1 - r->column0;
}

static size_t count_points(const struct job_tile *r)
{
    return (r->row1 - r->row0) * count_columns(r);
}

static size_t find_offset(const struct job_tile *r, size_t row, size_t column)
{
    return (row - r->row0) * count_columns(r) + column - r->column0;
}

static struct job_tile intersect(const struct job_tile *a, const struct job_tile *b)
{
    return (struct job_tile){a->row0 > b->row0 ? a->row0 : b->row0,
                             a->row1 < b->row1 ? a->row1 : b->row1,
                             a->column0 > b->column0 ? a->column0 : b->column0,
                             a->column1 < b->column1 ? a->column1 : b->column1};
}

/* Finds the smallest box that contains a cell, and returns its rows and columns. With more than two
 * axes, a cell may begin or end within a value of its leading axis. */
static struct job_tile enclose_cell(const struct job_tile *cell, struct refine_box *box)
{
    const struct job *job = box->job;
    const size_t last = job->axis_count - 1;
    size_t from[JOB_AXES_MAX], to[JOB_AXES_MAX], row = 0, rows = 1;
    job_row_place(job, cell->row0, from);
    job_row_place(job, cell->row1 - 1, to);
    for (size_t i = 0; i < last; i++) {
        box->first[i] = rows > 1 ? 0 : from[i];
        box->count[i] = rows > 1 ? job->axis[i].values.count : to[i] - from[i] + 1;
        row = row * job->axis[i].values.count + box->first[i];
        rows *= box->count[i];
    }
    box->first[last] = cell->column0;
    box->count[last] = count_columns(cell);
    return (struct job_tile){row, row + rows, cell->column0, cell->column1};
}

/* Interpolated points count only when their cell is finished, because tests may reject them. */
static int report_progress(void *arg, size_t solved)
{
    const struct cell_call *c = arg;
    return progress_forward(c->call->progress,
                            (size_t)((uint64_t)solved * c->wanted / count_points(&c->bounds)));
}

static int solve_points(void *arg, const size_t *points, size_t count, const struct arrays *out)
{
    struct cell_call *c = arg;
    const size_t width = count_columns(&c->bounds);
    const uint64_t columns = job_columns(c->call->job);
    if (report_progress(c, c->progress.done) != 0)
        return progress_stopped(c->err);
    uint64_t *index AUTO_FREE = mem_alloc(count, sizeof *index);
    for (size_t i = 0; i < count; i++)
        index[i] =
            (c->bounds.row0 + points[i] / width) * columns + c->bounds.column0 + points[i] % width;
    return executor_subset(c->call->executor, index, count, out, &c->progress, c->err);
}

/* Puts the results of a cell into the slot, unless they are there. */
static int load_cell(const struct refine_call *call, const struct job_tile *cell, size_t wanted,
                     struct refined_cell *slot, struct err *err)
{
    struct cell_call c = {.call = call, .wanted = wanted, .err = err};
    struct refine_box box = {.job = call->job, .solve = solve_points, .arg = &c};
    c.bounds = enclose_cell(cell, &box);
    c.progress = (struct progress){report_progress, &c, .partial = call->progress->partial};
    if (slot->results.status != NULL && memcmp(&slot->bounds, &c.bounds, sizeof c.bounds) == 0)
        return 0;
    arrays_fini(&slot->results);
    arrays_init(&slot->results, call->job, count_points(&c.bounds), true);
    slot->bounds = c.bounds;
    call->executor->reason[0] = '\0';
    if (refine_box_fill(&box, &slot->results) != 0) {
        arrays_fini(&slot->results);
        return -1;
    }
    memcpy(slot->reason, call->executor->reason, sizeof slot->reason);
    return 0;
}

static int copy_cell(const struct refine_call *call, const struct job_tile *cell,
                     struct refined_cell *slot, struct err *err)
{
    const struct job_tile part = intersect(cell, call->rectangle);
    if (load_cell(call, cell, count_points(&part), slot, err) != 0)
        return -1;
    for (size_t row = part.row0; row < part.row1; row++)
        arrays_copy(call->job, &slot->results, find_offset(&slot->bounds, row, part.column0),
                    count_columns(&part), call->out,
                    find_offset(call->rectangle, row, part.column0));
    if (count_points(&part) == count_points(cell))
        arrays_fini(&slot->results);
    call->progress->done += count_points(&part);
    return 0;
}

/* Finds the block that contains an index, if `count` indices are divided as for job_tile. Writes
 * its range, and returns its number. */
static size_t find_block(uint64_t index, uint64_t count, uint32_t blocks, size_t *from, size_t *to)
{
    const uint64_t block = ((index + 1) * blocks - 1) / count;
    *from = (size_t)(count * block / blocks);
    *to = (size_t)(count * (block + 1) / blocks);
    return (size_t)block;
}

static int visit_cells(void *arg, struct err *err)
{
    const struct refine_call *call = arg;
    struct executor *e = call->executor;
    const struct job_tile *r = call->rectangle;
    const struct cells cells = cells_divide(call->job);
    char reason[sizeof e->reason] = "";
    struct job_tile cell;
    struct refined_cell *slots = executor_sweep_memory(e, CACHED_CELLS * sizeof *slots);
    for (size_t row = r->row0; row < r->row1; row = cell.row1) {
        find_block(row, job_rows(call->job), cells.row_blocks, &cell.row0, &cell.row1);
        for (size_t column = r->column0; column < r->column1; column = cell.column1) {
            const size_t block = find_block(column, job_columns(call->job), cells.column_blocks,
                                            &cell.column0, &cell.column1);
            struct refined_cell *slot = &slots[block % CACHED_CELLS];
            if (copy_cell(call, &cell, slot, err) != 0)
                return -1;
            if (reason[0] == '\0')
                memcpy(reason, slot->reason, sizeof reason);
        }
    }
    memcpy(e->reason, reason, sizeof reason);
    return 0;
}

bool refine_applies(const struct plan *plan)
{
    return plan_of_grid(plan)->is_refined;
}

bool refine_would_apply(const struct job *job, const struct plan *plan)
{
    return job->solver == JOB_AUTO && job->points == NULL &&
           plan_of_grid(plan)->grid == PLAN_MODEL && cells_find_obstacle(job) == NULL;
}

int refine_block(struct executor *e, const struct job *job, const struct job_tile *rectangle,
                 const struct arrays *out, struct progress *progress, struct err *err)
{
    return executor_run_on_grid(e, visit_cells,
                                &(struct refine_call){e, job, rectangle, out, progress}, err);
}
