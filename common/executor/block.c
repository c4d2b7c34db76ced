/* A rectangle of rows and columns, cut into one part for each slice that it crosses. Parts are
 * solved in place. */
#include "common/executor/internal.h"

#include "common/hill/leaf/encoder.h"
#include <string.h>

struct block_call {
    struct executor *executor;
    const struct job_tile *rectangle;
    const struct arrays *out;
    struct leaf_encoder *leaves;
    struct progress *progress;
};

static void fail_points(const struct job *job, const struct arrays *to, const struct layout *layout,
                        size_t count)
{
    const size_t together = layout_is_strided(layout) ? 1 : count;
    for (size_t i = 0; i < count; i += together) {
        const struct arrays from = arrays_from(to, job, layout_place(layout, i));
        arrays_fail(&from, job, together);
    }
}

/* Tiles come in no useful order, so only the current slice is kept. */
static int solve_part(const struct block_call *call, const struct slices_part *part,
                      const struct arrays *to, struct layout layout)
{
    struct executor *e = call->executor;
    const struct block b = {part->q0, part->q1, part->a0, part->a1};
    const size_t count = slices_part_points(part);
    double at[JOB_AXES_MAX];
    slices_values(&e->plan->slices, part->slice, at);
    struct cached_slice *c = executor_find_slice(e, at, 1);
    if (c->slice == NULL) {
        fail_points(e->plan->job, to, &layout, count);
        executor_note_failure(e, c, c->refusal.text);
    } else {
        struct solver *solver = executor_find_solver(c, 0, NULL);
        const struct target target = {to->value, to->error[0] != NULL ? to->error : NULL,
                                      to->status, layout};
        if (solver_tile(solver, &b, &target, call->leaves, executor_yield, call->progress) != 0)
            return -1;
        executor_note_failure(e, c, solver_reason(solver));
        const struct solved_part solved = {c, .block = &b, .count = count, .out = to,
                                           .layout = layout};
        if (executor_retry_limited(e, &solved, call->progress) != 0)
            return -1;
    }
    call->progress->done += count;
    return 0;
}

static size_t count_points(const struct job_tile *r)
{
    return (r->row1 - r->row0) * (r->column1 - r->column0);
}

static int visit_part(void *arg, const struct slices_part *part)
{
    struct block_call *call = arg;
    const struct job *job = call->executor->plan->job;
    const size_t rows = part->q1 - part->q0, width = part->a1 - part->a0;
    const struct layout own = {width, part->down, part->right};
    struct arrays to = arrays_from(call->out, job, part->place);
    const bool is_contiguous =
        (width == 1 || part->right == 1) && (rows == 1 || part->down == width);
    if (slices_part_points(part) < count_points(call->rectangle))
        call->leaves = NULL; /* they stand for a whole tile */
    return solve_part(call, part, &to, is_contiguous ? (struct layout){0} : own);
}

static int solve_block(void *arg, struct err *err)
{
    struct block_call *call = arg;
    struct executor *e = call->executor;
    const struct job_tile *r = call->rectangle;
    const struct solved_points solved = {
        .rectangle = r, .count = count_points(r), .out = call->out};
    if (e->plan->grid == PLAN_MODEL)
        return model_batch_block(e, r, call->out, call->progress, err);
    if (slices_cut(&e->plan->slices, r, visit_part, call) != 0)
        return executor_stopped(err);
    return executor_retry(e, solved, call->progress, err);
}

/* The job has one column, but its reduced job has more. So the rows are up to three rectangles. */
static int solve_column(void *arg, struct err *err)
{
    const struct block_call *call = arg;
    struct executor *e = call->executor;
    const size_t width = job_columns(e->plan->job), first = call->rectangle->row0;
    char reason[sizeof e->reason] = "";
    for (size_t at = first; at < call->rectangle->row1;) {
        const size_t row = at / width, column = at % width, left = call->rectangle->row1 - at;
        const size_t columns = width - column < left ? width - column : left;
        const struct job_tile r = {row, row + (columns == width ? left / width : 1), column,
                                   column + columns};
        const struct arrays out = arrays_from(call->out, e->plan->job, at - first);
        e->reason[0] = '\0';
        if (solve_block(&(struct block_call){e, &r, &out, NULL, call->progress}, err) != 0)
            return -1;
        if (reason[0] == '\0')
            memcpy(reason, e->reason, sizeof reason);
        at += count_points(&r);
    }
    memcpy(e->reason, reason, sizeof reason);
    return 0;
}

int executor_block(struct executor *e, const struct job_tile *rectangle, const struct arrays *out,
                   struct leaf_encoder *leaves, struct progress *progress, struct err *err)
{
    const bool has_leaves = e->plan->has_leaves && e->plan->reduced == NULL;
    const bool is_reshaped = job_columns(plan_of_grid(e->plan)->job) != job_columns(e->plan->job);
    struct block_call call = {e, rectangle, out, has_leaves ? leaves : NULL, progress};
    if (leaves != NULL) {
        leaves->len = 0;
        leaves->alone = false;
    }
    return executor_run_on_grid(e, is_reshaped ? solve_column : solve_block, &call, err);
}
