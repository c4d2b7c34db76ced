/* Solves the retry list of a block at the fine accuracy level. Preparing a row of that level costs
 * as much as dozens of its points, so all points of a row are solved together. */
#include "common/hill/methods/internal.h"

#include <string.h>

static void allocate_results(struct hill_workspace *w)
{
    const struct outputs *o = &w->ivp->outputs;
    w->retry_field = mem_alloc(o->count + 1, sizeof *w->retry_field);
    w->retry_error = mem_alloc(o->count + 1, sizeof *w->retry_error);
    for (size_t k = 0; k < o->count; k++) {
        w->retry_field[k] = mem_alloc(w->strip_points * o->output[k].values, sizeof(double));
        w->retry_error[k] = mem_alloc(w->strip_points * o->output[k].values, sizeof(float));
    }
}

/* Copies the strip's results from the retry arrays to their places in the block. */
static void scatter_results(struct hill_workspace *w, const struct block *b,
                            const struct retry_point *points, const uint8_t *status)
{
    const struct target *to = &w->results->target;
    for (size_t i = 0; i < w->strip.count; i++) {
        size_t at = layout_place(&to->layout, points[i].row * (b->a1 - b->a0) + points[i].column);
        for (size_t k = 0; k < w->ivp->outputs.count; k++) {
            size_t n = w->ivp->outputs.output[k].values, first = at * n;
            memcpy(&to->fields[k][first], &w->retry_field[k][i * n], n * sizeof(double));
            if (to->errors != NULL)
                memcpy(&to->errors[k][first], &w->retry_error[k][i * n], n * sizeof(float));
        }
        to->status[at] = status[i];
    }
}

/* All points are of one row. */
static int solve_strip(struct hill_workspace *w, const struct block *b,
                       const struct retry_point *points, size_t count)
{
    uint8_t status[STRIP];
    struct point_list all;
    const struct target packed = {.fields = w->retry_field,
                                  .errors =
                                      w->results->target.errors != NULL ? w->retry_error : NULL,
                                  .status = status};
    for (size_t i = 0; i < count; i++)
        w->gathered_a[i] = w->ivp->a_parameter.axis[b->a0 + points[i].column];
    hill_load_row(w, w->ivp->q_parameter.axis[b->q0 + points->row], w->gathered_a, count);
    hill_list_all(w, &all);
    if (hill_solve_level(w, LEVEL_FINE, &all) != 0 || hill_reduce(w, NULL) != 0)
        return -1;
    hill_store(w, NULL, &packed, 0);
    scatter_results(w, b, points, status);
    w->progress->done += count;
    return 0;
}

/* Prepares the next rows that have points, from `row` on. Returns the row after the last one. */
static size_t prepare_rows(struct hill_workspace *w, const struct block *b, size_t row)
{
    double q[WORKSPACE_ROWS];
    size_t count = 0;
    for (; row < b->q1 - b->q0 && count < WORKSPACE_ROWS; row++)
        if (w->retries.row_start[row] < w->retries.row_start[row + 1])
            q[count++] = w->ivp->q[b->q0 + row];
    lanes_ahead(w->lanes, LEVEL_FINE, q, count);
    return row;
}

int hill_solve_retries(struct hill_workspace *w, const struct block *b)
{
    struct retry_list *list = &w->retries;
    size_t prepared = 0;
    if (w->retry_field == NULL)
        allocate_results(w);
    retry_list_sort(list, b->q1 - b->q0);
    for (size_t row = 0; row < b->q1 - b->q0; row++) {
        size_t first = list->row_start[row], end = list->row_start[row + 1];
        if (row >= prepared && first < end)
            prepared = prepare_rows(w, b, row);
        for (size_t i = first; i < end; i += w->strip_points)
            if (solve_strip(w, b, list->sorted + i, hill_fit_strip(w, end - i)) != 0)
                return -1;
    }
    return 0;
}
