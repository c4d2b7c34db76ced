/* See interval.h. */
#include "common/expr/interval.h"

#include "common/expr/operation.h"
#include <math.h>

/* Each level may double the work, because shared operands are visited again. */
static constexpr int DEPTH_MAX = 12;

static constexpr struct value_range unbounded = {-INFINITY, INFINITY};

static struct value_range include_value(struct value_range r, double x)
{
    return (struct value_range){x < r.low || isnan(r.low) ? x : r.low,
                                x > r.high || isnan(r.high) ? x : r.high};
}

static bool contains_zero(struct value_range r)
{
    return r.low <= 0 && r.high >= 0;
}

/* Whether the range contains phase + k period for an integer k. */
static bool contains_phase(struct value_range r, double phase, double period)
{
    return floor((r.low - phase) / period) < floor((r.high - phase) / period);
}

/* Lists the ends of a range, and 0 if it lies between them. Returns their number. */
static size_t list_candidates(struct value_range r, double x[3])
{
    x[0] = r.low;
    x[1] = r.high;
    x[2] = 0;
    return r.low == r.high ? 1 : r.low < 0 && r.high > 0 ? 3 : 2;
}

/* The range of an operation that is monotonic in each operand, on either side of 0. */
static struct value_range apply_monotonic(enum node_op op, struct value_range a,
                                          struct value_range b)
{
    double of_a[3], of_b[3], x[9], y[9], f[9];
    const size_t rows = list_candidates(a, of_a), columns = list_candidates(b, of_b);
    struct value_range r = {NAN, NAN};
    for (size_t i = 0; i < rows; i++)
        for (size_t j = 0; j < columns; j++) {
            x[i * columns + j] = of_a[i];
            y[i * columns + j] = of_b[j];
        }
    node_op_evaluate(op, rows * columns, x, y, f);
    for (size_t k = 0; k < rows * columns; k++)
        r = include_value(r, f[k]);
    return r;
}

/* A negative base has powers with whole exponents, so pow keeps it. */
static struct value_range restrict_operand(enum node_op op, struct value_range a)
{
    const struct value_range domain = op_traits(op)->domain;
    if (op == NODE_POW || !(a.low <= domain.high && a.high >= domain.low))
        return a;
    return (struct value_range){fmax(a.low, domain.low), fmin(a.high, domain.high)};
}

struct value_range interval_apply(enum node_op op, struct value_range a, struct value_range b)
{
    a = restrict_operand(op, a);
    struct value_range r = apply_monotonic(op, a, b);
    const double crest = op == NODE_SIN ? M_PI_2 : 0;
    switch (op) {
    case NODE_SIN:
    case NODE_COS:
        r = contains_phase(a, crest, 2 * M_PI) ? include_value(r, 1) : r;
        return contains_phase(a, crest + M_PI, 2 * M_PI) ? include_value(r, -1) : r;
    case NODE_TAN:
        return contains_phase(a, M_PI_2, M_PI) ? unbounded : r;
    case NODE_DIV:
        return b.low < b.high && contains_zero(b) ? unbounded : r;
    case NODE_POWI:
        return a.low < a.high && contains_zero(a) && b.low < 0 ? unbounded : r;
    case NODE_POW:
        return a.low < 0 && (b.low < b.high || (b.low < 0 && a.high >= 0)) ? unbounded : r;
    case NODE_MOD:
        if (contains_phase(apply_monotonic(NODE_DIV, a, b), 0, 1))
            return include_value(b, 0);
        return r;
    case NODE_ATAN2:
        return a.low < 0 && a.high >= 0 && b.low < 0 ? (struct value_range){-M_PI, M_PI} : r;
    default:
        return r;
    }
}

struct value_range interval_select(struct value_range condition, struct value_range yes,
                                   struct value_range no)
{
    if (!contains_zero(condition))
        return yes;
    return condition.low == condition.high ? no
                                           : include_value(include_value(yes, no.low), no.high);
}

/* ---- nodes ---- */

static bool may_vanish(struct node_bounds x)
{
    return contains_zero(x.range) && !x.is_positive;
}

/* Whether an operation is defined and finite for all these operands. */
static bool is_defined(enum node_op op, struct node_bounds a, struct node_bounds b)
{
    const struct op_traits *t = op_traits(op);
    if (a.range.low < t->domain.low || a.range.high > t->domain.high)
        return false;
    if (op == NODE_DIV || op == NODE_MOD)
        return !may_vanish(b);
    if (op == NODE_POW || op == NODE_POWI)
        return b.range.low >= 0 || !may_vanish(a);
    if (op == NODE_TAN)
        return !contains_phase(a.range, M_PI_2, M_PI);
    const bool avoids_low = a.range.low > t->domain.low || (a.is_positive && t->domain.low == 0);
    return !t->has_poles ||
           (avoids_low && (isinf(t->domain.high) || a.range.high < t->domain.high));
}

/* Whether a result whose lower bound is 0 cannot reach that bound. */
static bool stays_positive(enum node_op op, struct node_bounds a, struct node_bounds b)
{
    switch (op) {
    case NODE_ADD:
        return (a.is_positive && b.range.low >= 0) || (b.is_positive && a.range.low >= 0);
    case NODE_MUL:
    case NODE_DIV:
    case NODE_MIN:
        return a.is_positive && b.is_positive;
    case NODE_MAX:
    case NODE_HYPOT:
        return a.is_positive || b.is_positive;
    case NODE_POW:
    case NODE_POWI:
    case NODE_SQRT:
    case NODE_ABS:
    case NODE_LOG1P:
        return a.is_positive;
    default:
        return op_traits(op)->is_positive || (a.is_positive && op_traits_keeps_sign(op));
    }
}

static struct node_bounds bound_operation(enum node_op op, struct node_bounds a,
                                          struct node_bounds b)
{
    struct value_range r = interval_apply(op, a.range, b.range);
    if (op == NODE_DIV && b.is_positive && b.range.low == 0)
        r = interval_apply(NODE_MUL, a.range, (struct value_range){1 / b.range.high, INFINITY});
    if (op == NODE_POWI && a.is_positive)
        r.low = fmax(r.low, 0);
    r = r.low <= r.high ? r : unbounded;
    return (struct node_bounds){r, r.low > 0 || stays_positive(op, a, b),
                                a.is_defined && b.is_defined && is_defined(op, a, b)};
}

static struct node_bounds bound_constant(double value)
{
    return (struct node_bounds){{value, value}, value > 0, true};
}

static bool has_plateaus(enum node_op op)
{
    return op == NODE_MIN || op == NODE_MAX || op == NODE_WHERE || node_op_jumps(op);
}

static struct node_bounds bound_node(const struct expr_graph *g, node_id n, int depth,
                                     bool allows_plateaus)
{
    const struct expr_node *x = &g->node[n];
    if (x->op == NODE_CONSTANT && isfinite(x->value) && x->rounding <= fabs(x->value))
        return bound_constant(x->value);
    if (x->op > NODE_WHERE || depth == DEPTH_MAX || (has_plateaus(x->op) && !allows_plateaus))
        return (struct node_bounds){unbounded, false, x->op > NODE_CONSTANT};
    const struct node_bounds a = bound_node(g, x->a, depth + 1, allows_plateaus);
    if (x->op == NODE_MUL && x->a == x->b)
        return bound_operation(NODE_POWI, a, bound_constant(2));
    const struct node_bounds b =
        x->b != NODE_NONE ? bound_node(g, x->b, depth + 1, allows_plateaus) : bound_constant(0);
    if (x->op != NODE_WHERE)
        return bound_operation(x->op, a, b);
    const struct node_bounds c = bound_node(g, x->c, depth + 1, allows_plateaus);
    return (struct node_bounds){interval_select(a.range, b.range, c.range),
                                b.is_positive && c.is_positive,
                                a.is_defined && b.is_defined && c.is_defined};
}

struct node_bounds interval_bound_node(const struct expr_graph *g, node_id n)
{
    return bound_node(g, n, 0, true);
}

struct value_range interval_find_touches(const struct expr_graph *g, node_id n)
{
    return bound_node(g, n, 0, false).range;
}
