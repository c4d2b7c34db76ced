/* Follows each lane through the pieces of the tabulated functions. A step never passes the end of a
 * piece, nor that of a piece of its argument. */
#include "common/solver/taylor/step/step.h"

#include "common/model/analysis/piecewise_affine.h"
#include "common/solver/taylor/program/table_argument.h"
#include "common/solver/taylor/smoothing/smoothing.h"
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

/* The second integral is of use only if the factor of the table is smooth. */
static void describe_ripple(const struct system_work *w, size_t node, size_t inner,
                            struct table_piece *p)
{
    const struct ripple *r = smoothing_find_ripples(w->system->ripples, find_node(w, node)->index);
    p->length = find_table(w, node)->breakpoint[inner + 1] - p->origin;
    p->ripple[0] = r != NULL ? r[inner].once : INFINITY;
    p->ripple[1] = r != NULL && w->program.monitor_count == 0 ? r[inner].twice : INFINITY;
}

void tables_describe_piece(const struct system_work *w, size_t node, ptrdiff_t index,
                           struct table_piece *p)
{
    const struct model_table *t = find_table(w, node);
    const size_t order = find_node(w, node)->order; /* of the derivative that the node takes */
    double c[MODEL_TABLE_TERMS] = {0};
    p->index = (double)index;
    size_t inner = read_piece(t, index, c);
    for (size_t j = 0; j < (size_t)w->program.table[node].terms; j++) {
        double value = j + order < t->terms ? c[j + order] : isnan(c[0]) ? NAN : 0;
        for (size_t factor = j + 1; factor <= j + order; factor++)
            value *= (double)factor;
        p->coefficient[j] = value;
    }
    p->origin = t->breakpoint[inner];
    p->error = t->error != NULL && order == 0 ? t->error[inner] : 0;
    if (w->system->ripples != NULL)
        describe_ripple(w, node, inner, p);
    p->boundary[0] = index >= 0 ? find_boundary(t, (size_t)index) : NAN;
    p->boundary[1] = index < (ptrdiff_t)t->pieces ? find_boundary(t, (size_t)(index + 1)) : NAN;
}

struct lane_reader {
    const struct system_work *work;
    size_t lane;
};

/* The operands of varying nodes are coefficients. */
static struct affine_number read_coefficient(const void *reader, node_id n)
{
    const struct lane_reader *r = reader;
    const struct system_work *w = r->work;
    const size_t index = w->system->point_index[n];
    return (struct affine_number){row_of(w, w->point_value, index)[r->lane],
                                  row_of(w, w->point_error, index)[r->lane]};
}

static void write_number(struct system_work *w, size_t index, size_t k, struct affine_number x)
{
    row_of(w, w->point_value, index)[k] = x.value;
    row_of(w, w->point_error, index)[k] = x.error;
}

/* Writes the piece of the argument that begins at the lane's time. Returns the distance by which
 * rounding may put the argument before its true start, and thus outside the table. */
static double renew_argument(struct system_work *w, size_t node, size_t k)
{
    const double time = w->program.time[k];
    const struct affine_query query = {&w->system->model->graph, time,
                                       copysign(1, w->program.unit[k]), read_coefficient,
                                       &(struct lane_reader){w, k}};
    const struct affine_piece p = piecewise_affine_find_piece(&query, find_node(w, node)->a);
    write_number(w, point_table_slope(w->system, node), k, p.slope);
    write_number(w, point_table_slope(w->system, node) + 1, k, p.offset);
    write_number(w, point_table_limit(w->system, node), k, p.end);
    return p.slope.value != 0
               ? (TABLE_TIME_ROUNDING * fabs(p.slope.value) + p.slope.error) * fabs(time) +
                     p.offset.error
               : 0;
}

static void enter_table(struct system_work *w, size_t node, size_t k)
{
    const double margin =
        table_argument_has_pieces(w->system, node) ? renew_argument(w, node, k) : 0;
    const double *argument = row_of(w, w->point_value, point_table_slope(w->system, node));
    const double slope = argument[k], offset = argument[w->lanes + k];
    const bool falls = w->program.unit[k] > 0 ? slope < 0 : slope > 0;
    const double x = slope * w->program.time[k] + offset + (falls ? -margin : margin);
    struct table_piece piece;
    tables_describe_piece(w, node, find_piece(find_table(w, node), x, falls), &piece);
    w->table_kernel->enter(w, node, &piece, k);
}

void tables_start(struct system_work *w, size_t k)
{
    w->stop[k] = w->final_time[k];
    w->has_last_stop |= lane_bit(k);
    if (w->system->table_node_count == 0)
        return;
    for (size_t i = 0; i < w->system->table_node_count; i++)
        enter_table(w, i, k);
    _Alignas(64) tape_row unused = {0};
    w->table_kernel->find_stops(w, lane_bit(k), unused);
}

/* Renews the arguments whose pieces have ended. Returns their lanes, and adds the errors of those
 * ends to a row. */
static uint32_t pass_limits(struct system_work *w, uint32_t lanes, double *error)
{
    uint32_t passed = 0;
    for (size_t i = 0; i < w->system->table_node_count; i++) {
        const size_t index = point_table_limit(w->system, i);
        const double *limit = row_of(w, w->point_value, index);
        FOR_LANES (k, table_argument_has_pieces(w->system, i) ? lanes : 0) {
            if (w->program.unit[k] > 0 ? w->program.time[k] < limit[k]
                                       : w->program.time[k] > limit[k])
                continue;
            error[k] += row_of(w, w->point_error, index)[k];
            passed |= lane_bit(k);
            enter_table(w, i, k);
        }
    }
    return passed;
}

void tables_advance(struct system_work *w, uint32_t lanes)
{
    tape_row error = {0};
    const uint32_t renewed = pass_limits(w, lanes, error);
    const uint32_t skipping = w->table_kernel->find_stops(w, lanes, w->time_error);
    FOR_LANES (k, renewed)
        w->time_error[k] += error[k];
    /* A continuous table jumps only across a piece that is shorter than the resolution of t, or
     * with its argument. */
    if (!w->system->has_table_jumps && w->program.monitor_count == 0)
        lanes = skipping | renewed;
    if (lanes == 0)
        return;
    w->crossing_kernel->fix_time(w, lanes);
    w->crossing_kernel->begin_jump(w, lanes);
}

/* A piecewise argument gets the message of a lookup, which names its value. */
const struct model_table *tables_find_exceeded(const struct system_work *w, size_t k)
{
    for (size_t i = 0; i < w->system->table_node_count; i++) {
        const struct model_table *t = find_table(w, i);
        if (t->outside == TABLE_ERROR && !table_argument_has_pieces(w->system, i) &&
            is_outside(t, (ptrdiff_t)w->table[i].piece[k]))
            return t;
    }
    return NULL;
}
