/* Follows each lane through the pieces of the tabulated functions. A step never passes the end of a
 * piece. */
#include "common/solver/taylor/step/step.h"

#include <math.h>

/* A table without values outside may be exceeded by this fraction of its range, for rounding. */
#define RANGE_SLACK 1e-12

static const struct expr_node *find_node(const struct system_work *w, size_t node)
{
    return &w->system->model->graph.node[w->system->table_node[node]];
}

static const struct model_table *find_table(const struct system_work *w, size_t node)
{
    return &w->system->model->table[find_node(w, node)->index];
}

/* The lower end of piece i, for 0 <= i <= pieces. */
static double find_boundary(const struct model_table *t, size_t i)
{
    double first = t->breakpoint[0], last = t->breakpoint[t->pieces];
    double slack = t->outside == TABLE_ERROR ? RANGE_SLACK * (fabs(first) + fabs(last)) : 0;
    return i == 0 ? first - slack : i == t->pieces ? last + slack : t->breakpoint[i];
}

/* An argument that is on a boundary gets the piece that it is about to enter. */
static ptrdiff_t find_piece(const struct model_table *t, double x, bool falls)
{
    size_t low = 0, high = t->pieces + 1; /* the boundaries below x are [0, low) */
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        double boundary = find_boundary(t, middle);
        if (boundary < x || (boundary == x && !falls))
            low = middle + 1;
        else
            high = middle;
    }
    return (ptrdiff_t)low - 1;
}

static bool is_outside(const struct model_table *t, ptrdiff_t piece)
{
    return piece < 0 || (size_t)piece >= t->pieces;
}

/* Writes the coefficients of a piece, and returns the piece of the table that they come from. */
static size_t read_piece(const struct model_table *t, ptrdiff_t piece, double *c)
{
    size_t inner = piece < 0 ? 0 : (size_t)piece < t->pieces ? (size_t)piece : t->pieces - 1;
    double x = piece < 0 ? 0 : t->breakpoint[inner + 1] - t->breakpoint[inner], edge = 0;
    for (size_t j = t->terms; j-- > 0;) {
        c[j] = t->coefficient[inner * t->terms + j];
        edge = edge * x + c[j];
    }
    for (size_t j = 0; is_outside(t, piece) && t->outside != TABLE_EXTRAPOLATE && j < t->terms; j++)
        c[j] = t->outside == TABLE_ERROR ? NAN : j == 0 ? edge : 0;
    return inner;
}

void tables_describe_piece(const struct system_work *w, size_t node, ptrdiff_t index,
                           struct table_piece *p)
{
    const struct model_table *t = find_table(w, node);
    const size_t order = find_node(w, node)->order; /* of the derivative that the node takes */
    double c[MODEL_TABLE_TERMS];
    p->index = (double)index;
    size_t inner = read_piece(t, index, c);
    for (size_t j = 0; j < (size_t)w->program.table[node].terms; j++) {
        double value = j + order < t->terms ? c[j + order] : 0;
        for (size_t factor = j + 1; factor <= j + order; factor++)
            value *= (double)factor;
        p->coefficient[j] = value;
    }
    p->origin = t->breakpoint[inner];
    p->error = t->error != NULL && order == 0 ? t->error[inner] : 0;
    p->boundary[0] = index >= 0 ? find_boundary(t, (size_t)index) : NAN;
    p->boundary[1] = index < (ptrdiff_t)t->pieces ? find_boundary(t, (size_t)(index + 1)) : NAN;
}

void tables_start(struct system_work *w, size_t k)
{
    const double time = w->program.time[k];
    w->stop[k] = w->final_time[k];
    w->has_last_stop |= lane_bit(k);
    if (w->system->table_node_count == 0)
        return;
    for (size_t i = 0; i < w->system->table_node_count; i++) {
        const double *argument = row_of(w, w->point_value, point_table_slope(w->system, i));
        const double slope = argument[k], offset = argument[w->lanes + k];
        const bool falls = w->program.unit[k] > 0 ? slope < 0 : slope > 0;
        const struct model_table *t = find_table(w, i);
        struct table_piece piece;
        tables_describe_piece(w, i, find_piece(t, slope * time + offset, falls), &piece);
        w->table_kernel->enter(w, i, &piece, k);
    }
    _Alignas(64) tape_row unused = {0};
    w->table_kernel->find_stops(w, lane_bit(k), unused);
}

void tables_advance(struct system_work *w, uint32_t lanes)
{
    const uint32_t skipping = w->table_kernel->find_stops(w, lanes, w->time_error);
    /* A continuous table jumps only across a piece that is shorter than the resolution of t. */
    if (!w->system->has_table_jumps && w->program.monitor_count == 0)
        lanes = skipping;
    if (lanes == 0)
        return;
    w->crossing_kernel->fix_time(w, lanes);
    w->crossing_kernel->begin_jump(w, lanes);
}

const struct model_table *tables_find_exceeded(const struct system_work *w, size_t k)
{
    for (size_t i = 0; i < w->system->table_node_count; i++) {
        const struct model_table *t = find_table(w, i);
        if (t->outside == TABLE_ERROR && is_outside(t, (ptrdiff_t)w->table[i].piece[k]))
            return t;
    }
    return NULL;
}
