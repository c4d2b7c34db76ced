/* A rectangle of rows and columns, cut into one part for each slice that it crosses. A part that is
 * contiguous in the results is solved in place, any other into temporary arrays. */
#include "common/executor/internal.h"

#include "common/leaf/encoder.h"

/* Long series are copied band by band, while they are in the cache. Other results are not, because
 * tile interpolation would repeat its fits. */
enum { BANDED_POINT_BYTES_MIN = 1024, BAND_BYTES = 1 << 20, BAND_ROWS_MIN = 4 };

struct block_call {
    struct executor *executor;
    const struct job_tile *rectangle;
    const struct arrays *out;
    struct leaf_encoder *leaves;
    struct progress *progress;
};

static size_t count_points(const struct slices_part *part)
{
    return (part->q1 - part->q0) * (part->a1 - part->a0);
}

/* Tiles come in no useful order, so only the current slice is kept. */
static int solve_part(const struct block_call *call, const struct slices_part *part,
                      const struct arrays *to)
{
    struct executor *e = call->executor;
    const struct block b = {part->q0, part->q1, part->a0, part->a1};
    double at[JOB_AXES_MAX];
    slices_values(&e->plan->slices, part->slice, at);
    struct cached_slice *c = executor_find_slice(e, at, 1);
    if (c->slice == NULL) {
        arrays_fail(to, e->plan->job, count_points(part));
        executor_note_failure(e, c, c->refusal.text);
    } else {
        struct solver *solver = executor_find_solver(c, 0, NULL);
        if (solver_tile(solver, &b, to->value, to->error[0] != NULL ? to->error : NULL, to->status,
                        call->leaves, executor_yield, call->progress) != 0)
            return -1;
        executor_note_failure(e, c, solver_reason(solver));
        const struct solved_part solved = {c, .block = &b, .count = count_points(part), .out = to};
        if (executor_retry_limited(e, &solved, call->progress) != 0)
            return -1;
    }
    call->progress->done += count_points(part);
    return 0;
}

static size_t choose_band_rows(const struct job *job, const struct slices_part *part)
{
    size_t rows = part->q1 - part->q0, point_bytes = job_point_bytes(job);
    size_t groups = 1 + BAND_BYTES / BAND_ROWS_MIN / point_bytes / (part->a1 - part->a0);
    bool is_banded = point_bytes >= BANDED_POINT_BYTES_MIN && groups * BAND_ROWS_MIN < rows;
    return is_banded ? groups * BAND_ROWS_MIN : rows;
}

static int solve_strided_part(const struct block_call *call, const struct slices_part *part)
{
    const struct job *job = call->executor->plan->job;
    size_t width = part->a1 - part->a0, rows = choose_band_rows(job, part);
    struct slices_part band = *part;
    struct arrays temporary;
    int rc = 0;
    arrays_init(&temporary, job, rows * width, call->out->error[0] != NULL);
    for (; rc == 0 && band.q0 < part->q1; band.q0 += rows, band.place += rows * part->down) {
        band.q1 = band.q0 + rows < part->q1 ? band.q0 + rows : part->q1;
        rc = solve_part(call, &band, &temporary);
        for (size_t i = 0; rc == 0 && i < count_points(&band); i++)
            arrays_copy(job, &temporary, i, 1, call->out,
                        band.place + i / width * part->down + i % width * part->right);
    }
    arrays_fini(&temporary);
    return rc;
}

static int visit_part(void *arg, const struct slices_part *part)
{
    const struct block_call *call = arg;
    const struct plan *plan = call->executor->plan;
    size_t rows = part->q1 - part->q0, width = part->a1 - part->a0;
    bool is_contiguous = (width == 1 || part->right == 1) && (rows == 1 || part->down == width);
    const struct arrays in_place = arrays_from(call->out, plan->job, part->place);
    return is_contiguous ? solve_part(call, part, &in_place) : solve_strided_part(call, part);
}

static int solve_block(void *arg, struct err *err)
{
    const struct block_call *call = arg;
    struct executor *e = call->executor;
    const struct job_tile *r = call->rectangle;
    const struct solved_points solved = {.way = e->plan->grid,
                                         .rectangle = r,
                                         .count = (r->row1 - r->row0) * (r->column1 - r->column0),
                                         .out = call->out};
    if (e->plan->grid == PLAN_MODEL) {
        if (model_batch_block(e, r, call->out, call->progress, err) != 0)
            return -1;
    } else if (slices_cut(&e->plan->slices, r, visit_part, arg) != 0) {
        return executor_stopped(err);
    }
    return executor_retry(e, solved, call->progress, err);
}

/* Leaves are polynomials in the job's own two axes, so only plain jobs have them. */
int executor_block(struct executor *e, const struct job_tile *rectangle, const struct arrays *out,
                   struct leaf_encoder *leaves, struct progress *progress, struct err *err)
{
    struct block_call call = {e, rectangle, out, job_is_plain(e->plan->job) ? leaves : NULL,
                              progress};
    if (leaves != NULL) {
        leaves->len = 0;
        leaves->alone = false;
    }
    return executor_run(e, solve_block, &call, err);
}
