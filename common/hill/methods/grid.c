/* Walks over the rows of a block, and the strips of a row. Points that miss the tolerance are put
 * on the retry list and solved last (retry.c). */
#include "common/hill/methods/internal.h"

#include <math.h>
#include <string.h>

/* Puts points of the strip, which begins at (row, column) of the block, on the retry list, and
 * returns their number. A retry cannot help an initial condition that is not finite. */
static size_t schedule_retries(struct hill_workspace *w, const struct point_list *points,
                               size_t row, size_t column, unsigned char is_retried[STRIP])
{
    size_t count = 0;
    if (points->count == 0 || levels_parts(w->plan->levels, LEVEL_FINE) == NULL)
        return 0;
    memset(is_retried, 0, w->strip.count);
    for (size_t k = 0; k < points->count; k++) {
        size_t i = points->index[k];
        if (!isfinite(w->strip.start[0][i]) || !isfinite(w->strip.start[1][i]))
            continue;
        is_retried[i] = 1;
        retry_list_add(&w->retries, row, column + i);
        count++;
    }
    return count;
}

/* The strip begins at (row, column) of the grid. */
static int solve_first_pass(struct hill_workspace *w, size_t row, size_t column,
                            struct point_list *inaccurate)
{
    inaccurate->count = 0;
    if (w->phase != NULL)
        return hill_solve_phase(w);
    if (w->interpolator == NULL) {
        hill_list_all(w, inaccurate);
    } else {
        inaccurate->count =
            hill_interpolator_solve(w->interpolator, &w->strip, row, column, inaccurate->index);
        if (hill_add_work(w, (double)(w->strip.count - inaccurate->count) * w->point_ns) != 0)
            return -1;
    }
    return inaccurate->count > 0 ? hill_solve_level(w, LEVEL_COARSE, inaccurate) : 0;
}

/* Solves and stores the loaded strip, which begins at (row, column) of the block. */
static int solve_strip(struct hill_workspace *w, const struct block *b, size_t row, size_t column)
{
    struct point_list inaccurate;
    unsigned char is_retried[STRIP];
    const size_t offset = row * (b->a1 - b->a0) + column;
    if (solve_first_pass(w, b->q0 + row, b->a0 + column, &inaccurate) != 0 ||
        hill_reduce(w, NULL) != 0)
        return -1;
    size_t retries = schedule_retries(w, &inaccurate, row, column, is_retried);
    hill_store(w, retries > 0 ? is_retried : NULL, &w->results->target, offset);
    w->progress->done += w->strip.count - retries;
    return 0;
}

/* Evaluates the polynomials at row q of the rows [first, end), several rows at a time. */
static void prepare_row(struct hill_workspace *w, size_t q, size_t first, size_t end)
{
    const double *value = w->ivp->q + q;
    size_t ahead = end - q < WORKSPACE_ROWS ? end - q : WORKSPACE_ROWS;
    if ((q - first) % WORKSPACE_ROWS != 0 || w->phase != NULL)
        return;
    lanes_ahead(w->lanes, LEVEL_COARSE, value, ahead);
    if (w->extrema != NULL)
        turns_make_rows(w->extrema, value, ahead);
}

int hill_solve_block(struct hill_workspace *w, const struct block *b)
{
    w->may_have_gaps = w->ivp->q_parameter.has_gaps || w->ivp->a_parameter.has_gaps;
    retry_list_clear(&w->retries);
    w->progress->done = 0;
    for (size_t q = b->q0; q < b->q1; q++) {
        prepare_row(w, q, b->q0, b->q1);
        for (size_t a = b->a0; a < b->a1; a += w->strip_points) {
            hill_load_row(w, w->ivp->q_parameter.axis[q], w->ivp->a_parameter.axis + a,
                          hill_fit_strip(w, b->a1 - a));
            if (solve_strip(w, b, q - b->q0, a - b->a0) != 0)
                return -1;
        }
    }
    return w->retries.count > 0 ? hill_solve_retries(w, b) : 0;
}
