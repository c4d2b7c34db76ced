/* Follows each lane through the pieces of the tabulated functions. A step never passes the end of a
 * piece. */
#include "common/solver/taylor/system/work.h"

#include <math.h>

/* A table without values outside may be exceeded by this fraction of its range, for rounding. */
#define RANGE_SLACK 1e-12

/* The argument of a table node on one lane: slope t + offset. */
struct argument {
    const struct model_table *table;
    double slope, offset;
    int direction; /* of its motion: 1, -1, or 0 if it is constant */
};

static struct argument find_argument(const struct system_work *w, size_t index, size_t k)
{
    const struct model *m = w->system->model;
    const double *slope = row_of(w, w->point_value, point_table_slope(w->system, index)) + k;
    double motion = w->program.unit[k] > 0 ? *slope : -*slope;
    return (struct argument){&m->table[m->graph.node[w->system->table_node[index]].index], *slope,
                             slope[w->lanes], (motion > 0) - (motion < 0)};
}

/* The lower end of piece i, for 0 <= i <= pieces. */
static double find_boundary(const struct model_table *t, size_t i)
{
    double first = t->breakpoint[0], last = t->breakpoint[t->pieces];
    double slack = t->outside == TABLE_ERROR ? RANGE_SLACK * (fabs(first) + fabs(last)) : 0;
    return i == 0 ? first - slack : i == t->pieces ? last + slack : t->breakpoint[i];
}

/* An argument that is on a boundary gets the piece that it is about to enter. */
static ptrdiff_t find_piece(const struct argument *a, double time)
{
    double x = a->slope * time + a->offset;
    size_t low = 0, high = a->table->pieces + 1; /* the boundaries below x are [0, low) */
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        double boundary = find_boundary(a->table, middle);
        if (boundary < x || (boundary == x && a->direction >= 0))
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

static void load_piece(struct system_work *w, size_t index, size_t k, const struct argument *a)
{
    const struct model_table *t = a->table;
    struct table_rows *rows = &w->table[index];
    size_t order = w->system->model->graph.node[w->system->table_node[index]].order;
    double c[MODEL_TABLE_TERMS];
    size_t inner = read_piece(t, rows->piece[k], c);
    for (size_t j = 0; j < (size_t)w->program.table[index].terms; j++) {
        double value = j + order < t->terms ? c[j + order] : 0;
        for (size_t factor = j + 1; factor <= j + order; factor++)
            value *= (double)factor;
        rows->coefficient[j][k] = value;
    }
    rows->origin[k] = t->breakpoint[inner];
    rows->error[k] = t->error != NULL && order == 0 ? t->error[inner] : 0;
    rows->ripple[0][k] = t->ripple != NULL ? t->ripple[2 * inner] : INFINITY;
    /* A switch or an event would make the ripple at its time a lasting error. */
    rows->ripple[1][k] =
        t->ripple != NULL && w->program.monitor_count == 0 ? t->ripple[2 * inner + 1] : INFINITY;
    rows->entry[k] = INFINITY;
    rows->length[k] = t->breakpoint[inner + 1] - t->breakpoint[inner];
    ptrdiff_t next = rows->piece[k] + (a->direction > 0);
    rows->end[k] = a->direction != 0 && next >= 0 && (size_t)next <= t->pieces
                       ? (find_boundary(t, (size_t)next) - a->offset) / a->slope
                       : copysign(INFINITY, w->program.unit[k]);
}

static bool is_before(const struct system_work *w, size_t k, double t1, double t2)
{
    return w->program.unit[k] > 0 ? t1 < t2 : t1 > t2;
}

/* Skips the pieces that end at or before the lane's time, and sets the next stop. Returns the error
 * of the times at which they ended. */
static double skip_pieces(struct system_work *w, size_t k)
{
    double time = w->program.time[k], error = 0;
    w->stop[k] = w->lane[k].final_time;
    for (size_t i = 0; i < w->system->table_node_count; i++) {
        struct table_rows *rows = &w->table[i];
        const struct argument a = find_argument(w, i, k);
        const double *errors = row_of(w, w->point_error, point_table_slope(w->system, i)) + k;
        while (isfinite(rows->end[k]) && !is_before(w, k, time, rows->end[k])) {
            rows->piece[k] += a.direction;
            load_piece(w, i, k, &a);
            error += 2 * UNIT_ROUNDOFF * fabs(time) +
                     (errors[0] * fabs(time) + errors[w->lanes]) / fabs(a.slope);
        }
        if (is_before(w, k, rows->end[k], w->stop[k]))
            w->stop[k] = rows->end[k];
    }
    return error;
}

void tables_start(struct system_work *w, size_t k)
{
    for (size_t i = 0; i < w->system->table_node_count; i++) {
        const struct argument a = find_argument(w, i, k);
        w->table[i].piece[k] = find_piece(&a, w->program.time[k]);
        load_piece(w, i, k, &a);
        w->table[i].entry[k] = w->program.time[k];
    }
    skip_pieces(w, k);
}

void tables_advance(struct system_work *w, size_t k)
{
    jump_begin(w, k, skip_pieces(w, k));
}

const struct model_table *tables_find_exceeded(const struct system_work *w, size_t k)
{
    for (size_t i = 0; i < w->system->table_node_count; i++) {
        const struct model_table *t = find_argument(w, i, k).table;
        if (t->outside == TABLE_ERROR && is_outside(t, w->table[i].piece[k]))
            return t;
    }
    return NULL;
}
