/* See piecewise_affine.h. The side of a level follows from the time at which it is crossed, and not
 * from a value, so a piece that has ended at that time is never found again. */
#include "common/model/analysis/piecewise_affine.h"

#include <math.h>

/* A node is evaluated as a tree, which may have so many nodes. */
constexpr unsigned TREE_SIZE_MAX = 64;

/* Rounding moves a whole part by at most 1, unless the pieces are below the resolution of t. */
constexpr int CORRECTIONS_MAX = 2;

constexpr double UNIT_ROUNDOFF = 0x1p-53;

/* ---- the structure ---- */

/* The degree of the pieces in t. */
enum degree { DEGREE_CONSTANT, DEGREE_AFFINE, DEGREE_OTHER };

struct shape {
    enum degree degree;
    unsigned size;
};

static enum degree find_higher(enum degree a, enum degree b)
{
    return a > b ? a : b;
}

/* A piecewise constant argument of a jump might lie on its level within its error. */
static enum degree find_degree(const struct expr_graph *g, const struct expr_node *x,
                               const struct shape *shape)
{
    const enum degree a = shape[x->a].degree;
    const enum degree b = shape[x->b].degree;
    switch (x->op) {
    case NODE_TIME:
        return DEGREE_AFFINE;
    case NODE_NEG:
    case NODE_ABS:
    case NODE_ADD:
    case NODE_SUB:
    case NODE_MIN:
    case NODE_MAX:
        return find_higher(a, b);
    case NODE_MUL:
        return a == DEGREE_CONSTANT || b == DEGREE_CONSTANT ? find_higher(a, b) : DEGREE_OTHER;
    case NODE_DIV:
        return b == DEGREE_CONSTANT ? a : DEGREE_OTHER;
    case NODE_MOD:
        return a == DEGREE_AFFINE && !node_varies(g, x->b) ? a : DEGREE_OTHER;
    case NODE_FLOOR:
    case NODE_CEIL:
    case NODE_STEP:
    case NODE_SIGN:
        return a == DEGREE_AFFINE ? DEGREE_CONSTANT : DEGREE_OTHER;
    case NODE_WHERE:
        return a == DEGREE_CONSTANT ? find_higher(b, shape[x->c].degree) : DEGREE_OTHER;
    default:
        return DEGREE_OTHER;
    }
}

bool *piecewise_affine_find_all(const struct expr_graph *g)
{
    struct shape *storage AUTO_FREE = mem_alloc(g->count + 1, sizeof *storage);
    struct shape *shape = storage + 1; /* NODE_NONE is a constant */
    bool *is_affine = mem_alloc(g->count + 1, sizeof *is_affine);
    for (node_id n = 0; n < (node_id)g->count; n++) {
        const struct expr_node *x = &g->node[n];
        if (!node_varies(g, n))
            continue;
        const unsigned size = 1 + shape[x->a].size + shape[x->b].size + shape[x->c].size;
        shape[n] = size <= TREE_SIZE_MAX ? (struct shape){find_degree(g, x, shape), size}
                                         : (struct shape){DEGREE_OTHER, 0};
        is_affine[n] = shape[n].degree == DEGREE_AFFINE;
    }
    return is_affine;
}

/* ---- arithmetic ---- */

struct line {
    struct affine_number slope, offset;
};

static struct affine_number add_numbers(struct affine_number a, struct affine_number b)
{
    const double sum = a.value + b.value;
    const double rounding = a.value != 0 && b.value != 0 ? UNIT_ROUNDOFF * fabs(sum) : 0;
    return (struct affine_number){sum, a.error + b.error + rounding};
}

static struct affine_number multiply_numbers(struct affine_number a, struct affine_number b)
{
    const double product = a.value * b.value;
    const bool is_exact = fabs(a.value) == 1 || fabs(b.value) == 1;
    return (struct affine_number){product, a.error * (fabs(b.value) + b.error) +
                                               fabs(a.value) * b.error +
                                               (is_exact ? 0 : UNIT_ROUNDOFF * fabs(product))};
}

static struct affine_number divide_numbers(struct affine_number a, struct affine_number b)
{
    const double quotient = a.value / b.value;
    return (struct affine_number){quotient, (a.error + fabs(quotient) * b.error) /
                                                    fmax(fabs(b.value) - b.error, 0) +
                                                UNIT_ROUNDOFF * fabs(quotient)};
}

static struct line make_constant(double value)
{
    return (struct line){.offset = {value, 0}};
}

static struct line scale_line(struct line a, struct affine_number factor)
{
    return (struct line){multiply_numbers(a.slope, factor), multiply_numbers(a.offset, factor)};
}

static struct line divide_line(struct line a, struct affine_number divisor)
{
    return (struct line){divide_numbers(a.slope, divisor), divide_numbers(a.offset, divisor)};
}

static struct line negate_line(struct line a)
{
    return scale_line(a, (struct affine_number){-1, 0});
}

static struct line add_lines(struct line a, struct line b)
{
    return (struct line){add_numbers(a.slope, b.slope), add_numbers(a.offset, b.offset)};
}

/* ---- a piece ---- */

struct search {
    const struct affine_query *query;
    struct affine_number end; /* the first crossing ahead, so far */
};

/* Returns the sign of the line less the level, just after the time, or NaN. */
static double find_side(struct search *s, struct line a, double level)
{
    const struct affine_query *q = s->query;
    const double distance = level - a.offset.value;
    if (isnan(distance + a.slope.value))
        return NAN;
    if (a.slope.value == 0)
        return (distance < 0) - (distance > 0);
    const struct affine_number crossing =
        divide_numbers(add_numbers(a.offset, (struct affine_number){-level, 0}), a.slope);
    const double time = -crossing.value;
    const bool is_ahead = q->direction * time > q->direction * q->time;
    if (is_ahead && q->direction * time < q->direction * s->end.value)
        s->end = (struct affine_number){time, crossing.error};
    return copysign(1, is_ahead ? -q->direction * a.slope.value : q->direction * a.slope.value);
}

static double find_whole_part(struct search *s, struct line a)
{
    double whole = floor(a.slope.value * s->query->time + a.offset.value);
    for (int i = 0; i <= CORRECTIONS_MAX; i++) {
        if (find_side(s, a, whole) < 0)
            whole--;
        else if (find_side(s, a, whole + 1) >= 0)
            whole++;
        else
            return whole;
    }
    return NAN;
}

static struct line choose_line(double side, struct line positive, struct line other)
{
    return isnan(side) ? make_constant(NAN) : side > 0 ? positive : other;
}

static struct line apply_operation(struct search *s, const struct expr_node *x, struct line a,
                                   struct line b)
{
    switch (x->op) {
    case NODE_NEG:
        return negate_line(a);
    case NODE_ABS:
        return choose_line(find_side(s, a, 0), a, negate_line(a));
    case NODE_ADD:
        return add_lines(a, b);
    case NODE_SUB:
        return add_lines(a, negate_line(b));
    case NODE_MIN:
        return choose_line(find_side(s, add_lines(a, negate_line(b)), 0), b, a);
    case NODE_MAX:
        return choose_line(find_side(s, add_lines(a, negate_line(b)), 0), a, b);
    case NODE_MUL:
        return b.slope.value == 0 ? scale_line(a, b.offset) : scale_line(b, a.offset);
    case NODE_DIV:
        return divide_line(a, b.offset);
    case NODE_MOD:
        return add_lines(
            a, scale_line(b, make_constant(-find_whole_part(s, divide_line(a, b.offset))).offset));
    case NODE_FLOOR:
        return make_constant(find_whole_part(s, a));
    case NODE_CEIL:
        return make_constant(-find_whole_part(s, negate_line(a)));
    case NODE_STEP:
        return choose_line(find_side(s, a, 0) + 1, make_constant(1), make_constant(0));
    default:
        return make_constant(find_side(s, a, 0));
    }
}

/* The recursion is no deeper than TREE_SIZE_MAX. */
static struct line find_line(struct search *s, node_id n)
{
    const struct affine_query *q = s->query;
    if (n == NODE_NONE)
        return make_constant(0);
    const struct expr_node *x = &q->graph->node[n];
    if (x->op == NODE_CONSTANT)
        return (struct line){.offset = {x->value, x->rounding}};
    if (!node_varies(q->graph, n))
        return (struct line){.offset = q->read(q->reader, n)};
    if (x->op == NODE_TIME)
        return (struct line){.slope = {1, 0}};
    const struct line a = find_line(s, x->a);
    if (x->op == NODE_WHERE)
        return isnan(a.offset.value) ? a : find_line(s, a.offset.value != 0 ? x->b : x->c);
    return apply_operation(s, x, a, find_line(s, x->b));
}

struct affine_piece piecewise_affine_find_piece(const struct affine_query *q, node_id n)
{
    struct search s = {q, {q->direction * INFINITY, 0}};
    const struct line line = find_line(&s, n);
    return (struct affine_piece){line.slope, line.offset, s.end};
}
