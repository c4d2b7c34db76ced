/* See table_knots.h. */
#include "common/model/table_knots.h"

#include "common/model/table_value.h"
#include <math.h>

#define JUMP_MIN 0x1p-36 /* of the terms of the adjacent pieces; less is a rounding error */

/* A regular knot is compared with those at these distances. */
enum { NEAREST = 3, FARTHEST = 5, CONTRAST_MAX = 4 };

/* A number, and the size of the terms from which its rounding error comes. */
struct measure {
    double value, size;
};

/* Returns a derivative at the start or the end of a piece. `line` selects one of the polynomials
 * along this axis: it numbers the coefficients of all pieces of the other argument. */
static struct measure measure_limit(const struct model_table *t, int axis, unsigned order,
                                    size_t piece, size_t line, bool is_end)
{
    const size_t row_length = table_count_coefficients(t) / (t->pieces * t->terms);
    const double *knot = (axis == 0 ? t->breakpoint : t->second_breakpoint) + piece;
    const double width = knot[1] - knot[0];
    struct measure limit = {0};
    for (size_t k = t->terms; k-- > 0;) {
        const size_t own = piece * t->terms + k;
        double c = t->coefficient[axis == 0 ? own * row_length + line : line * row_length + own];
        limit.size = limit.size * width + fabs(c);
        if (k < order)
            continue;
        for (size_t j = 0; j < order; j++)
            c *= (double)(k - j);
        limit.value = (is_end ? limit.value * width : 0) + c;
    }
    for (unsigned j = 0; j < order; j++)
        limit.size /= width;
    return limit;
}

/* The derivative counts as 0 beyond the ends of the table. */
static struct measure measure_jump(const struct model_table *t, int axis, unsigned order,
                                   size_t knot, size_t line)
{
    struct measure below = {0}, above = {0};
    if (knot > 0)
        below = measure_limit(t, axis, order, knot - 1, line, true);
    if (knot < table_axis(t, axis).pieces)
        above = measure_limit(t, axis, order, knot, line, false);
    return (struct measure){fabs(above.value - below.value), above.size + below.size};
}

static bool exceeds_rounding(struct measure jump)
{
    return jump.value > JUMP_MIN * jump.size;
}

bool table_knots_jump_at(const struct model_table *t, int axis, unsigned order, size_t knot)
{
    const bool is_end = knot == 0 || knot == table_axis(t, axis).pieces;
    if (order >= t->terms || (is_end && (order == 0 || t->outside != TABLE_CONSTANT)))
        return false;
    if (table_count_arguments(t) == 1)
        return exceeds_rounding(measure_jump(t, axis, order, knot, 0));
    const struct model_table other = table_axis(t, 1 - axis);
    for (size_t j = 0; j < other.pieces; j++) {
        const double width = other.breakpoint[j + 1] - other.breakpoint[j];
        struct measure sum = {0};
        for (size_t k = t->terms; k-- > 0;) {
            const struct measure term = measure_jump(t, axis, order, knot, j * t->terms + k);
            sum = (struct measure){sum.value * width + term.value, sum.size * width + term.size};
        }
        if (exceeds_rounding(sum))
            return true;
    }
    return false;
}

bool table_knots_have_jump(const struct model_table *t, unsigned order)
{
    if (node_table_order(order, 0) >= t->terms || node_table_order(order, 1) >= t->terms)
        return false;
    for (int axis = 0; axis < table_count_arguments(t); axis++)
        for (size_t knot = 0; knot <= table_axis(t, axis).pieces; knot++)
            if (table_knots_jump_at(t, axis, node_table_order(order, axis), knot))
                return true;
    return false;
}

bool table_knots_is_regular(const struct model_table *t, int axis, size_t knot)
{
    const size_t pieces = table_axis(t, axis).pieces;
    const unsigned order = (unsigned)t->terms - 1;
    if (knot <= FARTHEST || knot + FARTHEST >= pieces)
        return false;
    for (size_t line = 0; line < table_count_coefficients(t) / (pieces * t->terms); line++) {
        struct measure own = measure_jump(t, axis, order, knot, line);
        double below = 0, above = 0;
        for (size_t k = NEAREST; k <= FARTHEST; k++) {
            below = fmax(below, measure_jump(t, axis, order, knot - k, line).value);
            above = fmax(above, measure_jump(t, axis, order, knot + k, line).value);
        }
        own.value -= CONTRAST_MAX * fmin(below, above);
        if (exceeds_rounding(own))
            return false;
    }
    return true;
}

bool table_knots_is_jump(const struct model *m, node_id n)
{
    const struct expr_node *x = &m->graph.node[n];
    return x->op == NODE_TABLE && (x->b != NODE_NONE || (x->uses & USES_STATE) != 0) &&
           table_knots_have_jump(&m->table[x->index], x->order);
}
