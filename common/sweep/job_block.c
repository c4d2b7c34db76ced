#include "common/sweep/job_block.h"

#include <stdio.h>
#include <string.h>

/* The points whose coordinates are held at once, and the number of these coordinates. */
enum { BATCH_MAX = 8192, BATCH_NUMBERS_MAX = 1 << 23 };

/* Where the values of an axis of the base job come from. */
struct source {
    int column; /* of the table, or -1 */
    int axis;   /* of the job, otherwise */
};

struct point_batch {
    struct executor *executor;
    const struct job_block *block;
    double **coordinate;   /* [axis of the base job][point] */
    struct source *source; /* [axis of the base job] */
    size_t coordinate_count;
    size_t *unknown; /* the points to solve */
    uint64_t *grid_index;
    struct arrays out;
    struct progress *progress;
    char reason[sizeof((struct executor *)0)->reason];
};

static void assign_arrays(struct point_batch *b, double *memory, size_t capacity)
{
    const struct job *job = b->block->job, *base = parameter_table_base(job);
    b->coordinate_count = base->axis_count;
    for (size_t i = 0; i < b->coordinate_count; i++) {
        b->coordinate[i] = memory + i * capacity;
        b->source[i] = (struct source){parameter_table_find(job->points, base->axis[i].name),
                                       job_find_axis(job, base->axis[i].name)};
    }
}

/* Writes the coordinates of point `index` of the block to place `to` of the batch. */
static void write_coordinates(const struct point_batch *b, size_t index, size_t to)
{
    const struct job_block *block = b->block;
    const struct job *job = block->job;
    const struct job_tile r =
        block->index != NULL ? (struct job_tile){.column1 = job_columns(job)} : block->rectangle;
    const uint64_t at = block->index != NULL ? block->index[index] : index;
    const size_t width = r.column1 - r.column0;
    const size_t grid_row = r.row0 + (size_t)(at / width),
                 column = r.column0 + (size_t)(at % width);
    size_t place[JOB_AXES_MAX];
    place[job->axis_count > 0 ? job->axis_count - 1 : 0] = column;
    job_row_place(job, grid_row, place);
    b->grid_index[to] = (uint64_t)grid_row * job_columns(job) + column;
    const uint64_t table_row = block->has_row_per_point ? index : place[0];
    const uint64_t row =
        table_row * parameter_table_columns(job) - block->rows_offset / sizeof(double);
    for (size_t i = 0; i < b->coordinate_count; i++) {
        const struct source from = b->source[i];
        b->coordinate[i][to] = from.column >= 0
                                   ? block->rows[row + (size_t)from.column]
                                   : job->axis[from.axis].values.values[place[from.axis]];
    }
}

/* One invalid point makes the executor refuse a whole set. Bisection finds it, and it fails alone.
 */
static int solve_set(struct point_batch *b, struct point_set set, struct err *err)
{
    struct executor *e = b->executor;
    struct progress progress = *b->progress;
    const bool is_solved = point_set_check(&set, e->plan->job, err) == 0 &&
                           executor_points(e, &set, &b->out, &progress, err) == 0;
    if (!is_solved && (err->code == ERR_CANCELLED || err->code == ERR_NO_MEMORY))
        return -1;
    if (!is_solved && set.count > 1) {
        struct point_set rest = set;
        set.count /= 2;
        rest.first += set.count;
        rest.count -= set.count;
        return solve_set(b, set, err) == 0 ? solve_set(b, rest, err) : -1;
    }
    if (!is_solved) {
        const struct arrays failed = arrays_from(&b->out, e->plan->job, point_set_index(&set, 0));
        arrays_fail(&failed, e->plan->job, 1);
    }
    if (b->reason[0] == '\0')
        snprintf(b->reason, sizeof b->reason, "%.*s", (int)sizeof b->reason - 1,
                 is_solved ? e->reason : err->text);
    b->progress->done += set.count;
    return 0;
}

static int solve_batch(struct point_batch *b, size_t first, size_t count, struct err *err)
{
    const uint8_t *is_known = b->block->is_known;
    struct point_set set = {.coordinate = (const double *const *)b->coordinate,
                            .grid_index = b->grid_index};
    for (size_t i = 0; i < count; i++) {
        if (is_known != NULL && is_known[first + i] != 0)
            continue;
        write_coordinates(b, b->block->first + first + i, i);
        b->unknown[set.count++] = i;
    }
    set.order = set.count < count ? b->unknown : NULL;
    b->progress->done += count - set.count;
    return set.count > 0 ? solve_set(b, set, err) : 0;
}

static void free_arrays(struct point_batch *b, double *memory)
{
    mem_free(b->grid_index);
    mem_free(b->unknown);
    mem_free(b->source);
    mem_free((void *)b->coordinate);
    mem_free(memory);
}

int job_block_solve_scattered(struct executor *e, const struct job_block *block,
                              const struct arrays *out, struct progress *progress, struct err *err)
{
    const size_t axes = e->plan->job->axis_count;
    size_t capacity = block->count < BATCH_MAX ? block->count : BATCH_MAX;
    capacity = capacity * axes <= BATCH_NUMBERS_MAX ? capacity : BATCH_NUMBERS_MAX / axes;
    double *memory = calloc(capacity * axes + 1, sizeof *memory);
    struct point_batch b = {.executor = e, .block = block, .progress = progress};
    b.coordinate = (double **)calloc(axes + 1, sizeof *b.coordinate);
    b.source = calloc(axes + 1, sizeof *b.source);
    b.unknown = calloc(capacity + 1, sizeof *b.unknown);
    b.grid_index = calloc(capacity + 1, sizeof *b.grid_index);
    if (memory == NULL || b.coordinate == NULL || b.source == NULL || b.unknown == NULL ||
        b.grid_index == NULL) {
        free_arrays(&b, memory);
        return arena_no_memory(err);
    }
    assign_arrays(&b, memory, capacity);
    int rc = 0;
    for (size_t first = 0; rc == 0 && first < block->count; first += capacity) {
        const size_t left = block->count - first;
        b.out = arrays_from(out, block->job, first);
        rc = solve_batch(&b, first, left < capacity ? left : capacity, err);
    }
    memcpy(e->reason, b.reason, sizeof e->reason);
    free_arrays(&b, memory);
    return rc;
}

int job_block_solve_table(struct executor *e, const struct job *job,
                          const struct job_tile *rectangle, const struct arrays *out,
                          struct progress *progress, struct err *err)
{
    if (parameter_table_check_loaded(job, err) != 0)
        return -1;
    const struct job_block block = {.job = job,
                                    .rectangle = *rectangle,
                                    .count = (rectangle->row1 - rectangle->row0) *
                                             (rectangle->column1 - rectangle->column0),
                                    .rows = job->points->values};
    return job_block_solve_scattered(e, &block, out, progress, err);
}
