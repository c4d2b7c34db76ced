/* Walks a block of the grid: its tiles, their leaves, the rows of a leaf, the strips of a row.
 * Points that miss the tolerance are put on the retry list and solved last (retry.c). */
#include "common/hill/methods/internal.h"

#include <math.h>
#include <string.h>

#define LEAF_FIT_NS 2e5 /* roughly; a fitted leaf is reason enough to yield */

/* Finds the part [*from, *to) of n indices, divided into `blocks`, that holds index i. */
static void find_block(size_t n, size_t blocks, size_t i, size_t *from, size_t *to)
{
    size_t k = i * blocks / n;
    while (n * (k + 1) / blocks <= i)
        k++;
    *from = n * k / blocks;
    *to = n * (k + 1) / blocks;
}

struct leaf hill_find_tile(const struct ivp *ivp, size_t q, size_t a)
{
    const struct grid *g = &ivp->grid;
    struct leaf tile = {
        .q_low = g->q_min, .q_high = g->q_max, .a_low = g->a_min, .a_high = g->a_max};
    find_block(ivp->q_count, ivp->q_blocks, q, &tile.q0, &tile.q1);
    find_block(ivp->a_count, ivp->a_blocks, a, &tile.a0, &tile.a1);
    if (ivp->q_blocks > 1) /* a long axis that is not cut would be searched for every block */
        axis_range(ivp->q, tile.q0, tile.q1, &tile.q_low, &tile.q_high);
    if (ivp->a_blocks > 1)
        axis_range(ivp->a, tile.a0, tile.a1, &tile.a_low, &tile.a_high);
    return tile;
}

static int solve_first_pass(struct hill_workspace *w, enum leaf_form form,
                            struct point_list *inaccurate)
{
    if (form == LEAF_SURFACE)
        return hill_solve_surface(w, inaccurate);
    if (w->phase != NULL) {
        inaccurate->count = 0;
        return hill_solve_phase(w);
    }
    hill_list_all(w, inaccurate);
    return hill_solve_level(w, LEVEL_COARSE, inaccurate);
}

/* Puts points of the strip, which begins at (row, column) of the block, on the retry list, and
 * returns their number. A retry cannot help an initial condition that is not finite. */
static size_t schedule_retries(struct hill_workspace *w, const struct point_list *points,
                               size_t row, size_t column, unsigned char is_retried[STRIP])
{
    size_t count = 0;
    if (points->count == 0 || levels_parts(w->hill->levels, LEVEL_FINE) == NULL)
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

/* Solves and stores the loaded strip, which begins at (row, column) of the block. */
static int solve_strip(struct hill_workspace *w, const struct block *b, size_t row, size_t column,
                       enum leaf_form form)
{
    struct point_list inaccurate;
    unsigned char is_retried[STRIP];
    const size_t offset = row * (b->a1 - b->a0) + column;
    hill_offer_target(w, &w->results->target, offset);
    if (solve_first_pass(w, form, &inaccurate) != 0 || hill_reduce(w, NULL) != 0)
        return -1;
    size_t retries = schedule_retries(w, &inaccurate, row, column, is_retried);
    hill_store(w, retries > 0 ? is_retried : NULL, &w->results->target, offset);
    if (w->leaves != NULL && w->ivp->has_inexact_drive &&
        memchr(w->strip.limited, 1, w->strip.count) != NULL)
        leaf_encoder_give_up(w->leaves); /* their reader does not judge the drive's error */
    w->progress->done += w->strip.count - retries;
    return 0;
}

/* Evaluates the polynomials at row q of the rows [first, end), several rows at a time. */
static void prepare_row(struct hill_workspace *w, enum leaf_form form, size_t q, size_t first,
                        size_t end)
{
    const double *value = w->ivp->q + q;
    size_t ahead = end - q < WORKSPACE_ROWS ? end - q : WORKSPACE_ROWS;
    bool starts_group = (q - first) % WORKSPACE_ROWS == 0;
    bool uses_lanes = form == LEAF_POINTS && w->phase == NULL;
    if (starts_group && w->extrema != NULL)
        turns_make_rows(w->extrema, value, ahead);
    if (starts_group && uses_lanes)
        lanes_ahead(w->lanes, LEVEL_COARSE, value, ahead);
    if (form == LEAF_SURFACE)
        surface_row(tile_surface(w->tile), *value);
}

/* Encodes a fitted leaf of the tile b. Returns whether the receiver needs none of its points,
 * because none can miss the tolerance. */
static bool encode_leaf(struct hill_workspace *w, const struct block *b, const struct leaf *leaf,
                        enum leaf_form form)
{
    if (form != LEAF_SURFACE) {
        leaf_encoder_give_up(w->leaves);
        return false;
    }
    const struct leaf_block at = {leaf->q0 - b->q0, leaf->q1 - b->q0, leaf->a0 - b->a0,
                                  leaf->a1 - b->a0};
    leaf_encoder_add(w->leaves, &at, tile_surface(w->tile));
    return w->leaves->suffice && w->leaves->len > 0 && w->floquet == NULL &&
           surface_is_certain(tile_surface(w->tile)) &&
           (!w->ivp->has_inexact_drive || surface_has_digits(tile_surface(w->tile)));
}

static struct block intersect(const struct block *b, const struct leaf *leaf)
{
    return (struct block){leaf->q0 > b->q0 ? leaf->q0 : b->q0, leaf->q1 < b->q1 ? leaf->q1 : b->q1,
                          leaf->a0 > b->a0 ? leaf->a0 : b->a0, leaf->a1 < b->a1 ? leaf->a1 : b->a1};
}

/* Solves the points of b that lie in the leaf. */
static int solve_leaf(struct hill_workspace *w, const struct block *b, const struct leaf *leaf)
{
    const struct block part = intersect(b, leaf);
    if (part.q0 >= part.q1 || part.a0 >= part.a1)
        return 0;
    enum leaf_form form = w->tile != NULL ? tile_fit(w->tile, leaf) : LEAF_POINTS;
    if (w->leaves != NULL && encode_leaf(w, b, leaf, form)) {
        w->leaves->alone = true;
        w->progress->done += (part.q1 - part.q0) * (part.a1 - part.a0);
        return hill_add_work(w, LEAF_FIT_NS);
    }
    if (form != LEAF_POINTS)
        tile_narrow(w->tile, part.a0 - leaf->a0, part.a1 - leaf->a0);
    for (size_t q = part.q0; q < part.q1; q++) {
        prepare_row(w, form, q, part.q0, part.q1);
        for (size_t a = part.a0; a < part.a1; a += w->strip.stride) {
            hill_load_row(w, w->ivp->q_parameter.axis[q], w->ivp->a_parameter.axis + a,
                          hill_fit_strip(w, part.a1 - a));
            w->strip.column = a - leaf->a0;
            if (solve_strip(w, b, q - b->q0, a - b->a0, form) != 0)
                return -1;
        }
    }
    return 0;
}

/* Solves the points of b that lie in the tile. */
static int solve_tile(struct hill_workspace *w, const struct block *b, const struct leaf *tile)
{
    size_t count;
    const struct leaf *leaves = tile_at(w->tile, tile, &count);
    for (size_t k = 0; k < count; k++)
        if (solve_leaf(w, b, &leaves[k]) != 0)
            return -1;
    return 0;
}

static int solve_tiles(struct hill_workspace *w, const struct block *b)
{
    struct leaf tile = {.q1 = b->q1};
    for (size_t q = b->q0; q < b->q1; q = tile.q1)
        for (size_t a = b->a0; a < b->a1; a = tile.a1) {
            tile = hill_find_tile(w->ivp, q, a);
            if (solve_tile(w, b, &tile) != 0)
                return -1;
        }
    return 0;
}

/* Without interpolation the block is one leaf, whose long rows fill the lanes. */
static int solve_points(struct hill_workspace *w, const struct block *b)
{
    const struct leaf whole = {.q0 = b->q0, .q1 = b->q1, .a0 = b->a0, .a1 = b->a1};
    retry_list_clear(&w->retries);
    w->progress->done = 0;
    if ((w->tile != NULL ? solve_tiles(w, b) : solve_leaf(w, b, &whole)) != 0)
        return -1;
    return w->retries.count > 0 ? hill_solve_retries(w, b) : 0;
}

/* Leaves describe whole tiles. Their format has no reductions, no periodic response to a forcing
 * term, no end step and no drift, and their reader knows only the period that the job states. */
static bool can_encode(const struct hill_workspace *w, const struct block *b)
{
    if (w->results->leaves == NULL || w->tile == NULL || w->ivp->outputs.reduction_count > 0 ||
        (w->floquet != NULL && (drive_is_forced(w->ivp->drive) || w->facts.end_step.length != 0)) ||
        w->ivp->period_is_unstated || w->ivp->drive->drift > 0)
        return false;
    const struct leaf tile = hill_find_tile(w->ivp, b->q0, b->a0);
    return tile.q0 == b->q0 && tile.q1 == b->q1 && tile.a0 == b->a0 && tile.a1 == b->a1;
}

/* Solves a tile and encodes it. The retried points follow the leaves as exceptions. */
static int encode_tile(struct hill_workspace *w, const struct block *b)
{
    const struct target *to = &w->results->target;
    leaf_encoder_begin(w->leaves, &w->ivp->outputs, to->errors != NULL,
                       w->floquet != NULL ? &w->facts : NULL);
    if (solve_points(w, b) != 0)
        return -1;
    uint32_t *offsets = retry_list_offsets(&w->retries, b->q1 - b->q0, b->a1 - b->a0);
    leaf_encoder_end(w->leaves, offsets, w->retries.count, &w->ivp->outputs, to);
    if (w->leaves->len > 0 || !w->leaves->alone)
        return 0;
    /* The encoding failed after the points of some leaves had been skipped. */
    w->leaves->alone = false;
    w->leaves = NULL;
    return solve_points(w, b);
}

int hill_solve_block(struct hill_workspace *w, const struct block *b)
{
    w->may_have_gaps = w->ivp->q_parameter.has_gaps || w->ivp->a_parameter.has_gaps;
    w->leaves = can_encode(w, b) ? w->results->leaves : NULL;
    return w->leaves != NULL ? encode_tile(w, b) : solve_points(w, b);
}
