/* Moves the lanes through the pieces of the tables (table.c), and expands those pieces, on vectors.
 * Compiled once per instruction set. */
#include "common/solver/taylor/program/table_argument.h"
#include "common/solver/taylor/step/lanes.h"

/* The argument of a table node is slope t + offset. */
struct argument {
    vector slope, offset, slope_error, offset_error;
};

static inline struct argument load_argument(const struct system_work *w, size_t node, size_t at)
{
    const size_t slope = point_table_slope(w->system, node) * row_length(w) + at;
    const size_t offset = slope + row_length(w);
    return (struct argument){load(w->point_value, slope), load(w->point_value, offset),
                             load(w->point_error, slope), load(w->point_error, offset)};
}

/* ---- pieces ---- */

/* Returns x, or -x on the lanes that go backward in time. */
static inline vector orient(const struct system_work *w, size_t at, vector x)
{
    return (vector)((bits)x ^ ((bits)load(w->program.unit, at) & INT64_MIN));
}

/* Ends a piece at the limit of its argument, also if that is later only by rounding errors. */
static inline vector apply_limit(const struct system_work *w, size_t node, size_t at, vector end)
{
    const size_t place = point_table_limit(w->system, node) * row_length(w) + at;
    const vector limit = load(w->point_value, place);
    if (!any(is_finite(limit)))
        return end;
    const struct argument x = load_argument(w, node, at);
    const vector margin = TABLE_TIME_ROUNDING * absolute(limit) + load(w->point_error, place) +
                          (x.slope_error * absolute(limit) + x.offset_error) / absolute(x.slope);
    return choose(is_finite(limit) & ~(orient(w, at, limit - end) > margin), limit, end);
}

static inline void load_piece(struct system_work *w, size_t node, const struct table_piece *p,
                              size_t at, bits lanes)
{
    struct table_lanes *rows = &w->table[node];
    const struct argument x = load_argument(w, node, at);
    const bits rises = orient(w, at, x.slope) > 0;
    const vector boundary = choose(rises, all(p->boundary[1]), all(p->boundary[0]));
    const bits has_end = (absolute(x.slope) > 0) & (boundary <= INFINITY);
    const vector end =
        choose(has_end, (boundary - x.offset) / x.slope, orient(w, at, all(INFINITY)));
    store_lanes(rows->end, at, lanes, apply_limit(w, node, at, end));
    for (int j = 0; j < w->program.table[node].terms; j++)
        store_lanes(rows->coefficient[j], at, lanes, all(p->coefficient[j]));
    store_lanes(rows->piece, at, lanes, all(p->index));
    store_lanes(rows->origin, at, lanes, all(p->origin));
    store_lanes(rows->error, at, lanes, all(p->error));
    if (w->system->ripples == NULL)
        return;
    store_lanes(rows->length, at, lanes, all(p->length));
    store_lanes(rows->ripple[0], at, lanes, all(p->ripple[0]));
    store_lanes(rows->ripple[1], at, lanes, all(p->ripple[1]));
}

static void enter_piece(struct system_work *w, size_t node, const struct table_piece *p, size_t k)
{
    const size_t at = k - k % WIDTH;
    load_piece(w, node, p, at, lane_mask(lane_bit(k), at));
}

static inline bits has_left_piece(const struct system_work *w, size_t node, size_t at)
{
    const vector end = load(w->table[node].end, at);
    return is_finite(end) & ~(orient(w, at, end - load(w->program.time, at)) > 0);
}

/* Lanes often enter the same piece together, so *piece keeps the last one. Returns the errors of
 * the ends that the lanes have passed. *skipping receives the lanes that pass more than one. */
static inline vector skip_pieces(struct system_work *w, size_t node, size_t at, bits lanes,
                                 struct table_piece *piece, uint32_t *skipping)
{
    const struct argument x = load_argument(w, node, at);
    const vector time = absolute(load(w->program.time, at));
    const vector direction = choose(orient(w, at, x.slope) > 0, all(1), all(-1));
    const vector error =
        2 * UNIT_ROUNDOFF * time + (x.slope_error * time + x.offset_error) / absolute(x.slope);
    vector sum = all(0);
    for (bits due = lanes & has_left_piece(w, node, at); any(due);) {
        const vector next = load(w->table[node].piece, at) + direction;
        sum += keep(due, error);
        for (uint32_t left = find_lanes(due); left != 0;) {
            const double index = next[__builtin_ctz(left)];
            if (piece->index != index)
                tables_describe_piece(w, node, (ptrdiff_t)index, piece);
            load_piece(w, node, piece, at, due & (next == index));
            left &= ~find_lanes(next == index);
        }
        due &= has_left_piece(w, node, at);
        *skipping |= find_lanes(due) << at;
    }
    return sum;
}

static uint32_t find_stops(struct system_work *w, uint32_t lanes, double *error)
{
    uint32_t skipping = 0;
    FOR_VECTORS (at, lanes) {
        store_lanes(w->stop, at, lane_mask(lanes, at), load(w->final_time, at));
        store_lanes(error, at, lane_mask(lanes, at), all(0));
    }
    w->has_last_stop |= lanes;
    for (size_t node = 0; node < w->system->table_node_count; node++) {
        struct table_piece piece = {.index = NAN};
        FOR_VECTORS (at, lanes) {
            const bits mask = lane_mask(lanes, at);
            store(error, at, load(error, at) + skip_pieces(w, node, at, mask, &piece, &skipping));
            const vector end = load(w->table[node].end, at);
            const bits is_earlier = mask & (orient(w, at, load(w->stop, at) - end) > 0);
            store_lanes(w->stop, at, is_earlier, end);
            w->has_last_stop &= ~(find_lanes(is_earlier) << at);
        }
    }
    return skipping;
}

/* ---- smoothed tables ---- */

/* Returns the constant error that has the same lasting effect as that of the table. An error that
 * oscillates much faster than the solution acts only through its integral, the ripple: by partial
 * integration, a few times per step. Integrating by parts again leaves the second integral, times
 * the square of the radians in a step, and the ripple at both ends of the integration. Those two
 * are in begin_ripples and end_ripples.
 *
 * An implicit step is long beside the decay time of the solution, which may then follow the error
 * itself. */
static vector find_lasting_error(const struct system_work *w, const struct table_lanes *rows,
                                 size_t at, vector slope)
{
    const vector error = load(rows->error, at);
    const vector inverse =
        1 / smaller(absolute(slope * load(w->program.unit, at)), load(rows->length, at));
    const vector once = smaller(4 * load(rows->ripple[0], at) * inverse, error);
    const vector twice = smaller(32 * load(rows->ripple[1], at) * inverse * inverse, once);
    return choose(lane_mask(w->implicit, at), error, twice);
}

/* The first table node sets the gain, and the others may raise it. */
static void note_ripple_gain(struct system_work *w, size_t node, size_t at, vector slope,
                             vector noise)
{
    const vector gain = load(w->table[node].ripple[0], at) / (absolute(slope) * noise);
    store(w->ripple_gain, at,
          larger(keep(gain < INFINITY, gain), node > 0 ? load(w->ripple_gain, at) : all(0)));
}

/* A state follows the ripple of a table, times the derivative of its rate by that table. At a start
 * or a switch, that ripple becomes a lasting error. A new piece begins without one, but gets the
 * error of a step in advance, so that the states that depend on this one have errors too. */
static void begin_ripples(struct system_work *w)
{
    const uint32_t switched = w->live & (w->fresh | (w->jumped & ~w->stops));
    const uint32_t entered = w->live & w->stops & ~w->fresh;
    FOR_VECTORS (at, switched | entered) {
        const vector step = UNIT_ROUNDOFF * absolute(load(w->program.unit, at));
        const vector gain = choose(lane_mask(switched, at), load(w->ripple_gain, at),
                                   keep(lane_mask(entered, at), step));
        for (size_t i = 0; i < w->state_count; i++) {
            const size_t place = i * row_length(w) + at;
            store(w->local, place,
                  load(w->local, place) + gain * finite_magnitude(w->program.rhs[i].noise, at));
        }
    }
}

/* The ripple within a step is not propagated, unless a switch ends that step. The factor allows for
 * a derivative that peaks within the step. */
static void end_ripples(struct system_work *w, uint32_t accepted)
{
    FOR_VECTORS (at, accepted)
        for (size_t i = 0; i < w->state_count; i++) {
            const size_t place = i * row_length(w) + at;
            const vector start = load(w->start_noise, place) * load(w->start_ripple_gain, at);
            const vector end =
                finite_magnitude(w->program.rhs[i].noise, at) * load(w->ripple_gain, at);
            const vector ripple = keep(lane_mask(accepted, at), larger(start, end));
            store(w->step_error, place, load(w->step_error, place) + 4 * ripple);
            store(w->local, place, load(w->local, place) + keep(lane_mask(w->crosses, at), ripple));
        }
}

/* ---- series ---- */

/* Shifts the polynomial of each piece to the lane's time, by Horner's rule. */
SPECIALISED void expand_vector(struct system_work *w, size_t node, size_t at, int terms)
{
    const struct input *input = &w->program.table[node];
    const struct table_lanes *rows = &w->table[node];
    const struct argument a = load_argument(w, node, at);
    const vector time = load(w->program.time, at), rate = a.slope * load(w->program.unit, at);
    const vector x = a.slope * time + a.offset - load(rows->origin, at);
    vector c[MODEL_TABLE_TERMS + 1], size = all(0), power = all(1);
    c[1] = all(0);
    for (int k = terms - 1; k >= 0; k--) {
        c[k] = load(rows->coefficient[k], at);
        size = size * absolute(x) + absolute(c[k]);
    }
    for (int k = 0; k < terms; k++) {
        for (int j = terms - 2; j >= k; j--)
            c[j] += x * c[j + 1];
        store(input->series, (size_t)k * row_length(w) + at, c[k] * power);
        power *= rate;
    }
    const vector x_error = a.slope_error * absolute(time) + a.offset_error +
                           UNIT_ROUNDOFF * (2 * absolute(a.slope * time) + absolute(a.offset));
    const bool is_smoothed = w->system->ripples != NULL;
    const vector error =
        is_smoothed ? find_lasting_error(w, rows, at, a.slope) : load(rows->error, at);
    const vector noise = 2 * size + (error + absolute(c[1]) * x_error) * (1 / UNIT_ROUNDOFF);
    store(input->noise, at, noise);
    if (is_smoothed)
        note_ripple_gain(w, node, at, a.slope, noise);
}

/* Linear and cubic pieces stay in registers. */
static void expand_tables(struct system_work *w)
{
    for (size_t node = 0; node < w->system->table_node_count; node++) {
        const int terms = w->program.table[node].terms;
        FOR_VECTORS (at, w->live) {
            if (terms == 2)
                expand_vector(w, node, at, 2);
            else if (terms == 4)
                expand_vector(w, node, at, 4);
            else
                expand_vector(w, node, at, terms);
        }
    }
}

ISA_DEFINE(table_kernel) = {.enter = enter_piece,
                            .find_stops = find_stops,
                            .expand = expand_tables,
                            .begin_ripples = begin_ripples,
                            .end_ripples = end_ripples};
