/* See op_traits.h. */
#include "common/expr/op_traits.h"

#include "common/expr/operation.h"
#include <math.h>

// clang-format off
// NOLINTBEGIN(bugprone-macro-parentheses): these are designators
#define REAL        {-INFINITY, INFINITY}
#define FROM(low)   {(low), INFINITY}
#define WITHIN(x)   {-(x), (x)}
#define POSITIVE    .is_positive = true
#define POLES       .has_poles = true
#define EVEN        .parity = 1
#define ODD         .parity = -1
#define RISES       .direction = {1}
#define FALLS       .direction = {-1}
#define INVERSE(op) .has_inverse = true, .inverse = NODE_##op
// NOLINTEND(bugprone-macro-parentheses)

/* The first two columns are the domain and the range. */
static const struct op_traits table[NODE_WHERE + 1] = {
    [NODE_NEG]   = {REAL,      REAL,           ODD, FALLS, INVERSE(NEG)},
    [NODE_ADD]   = {REAL,      REAL,           .direction = {1, 1}},
    [NODE_SUB]   = {REAL,      REAL,           .direction = {1, -1}},
    [NODE_MUL]   = {REAL,      .range = REAL},
    [NODE_DIV]   = {REAL,      REAL,           POLES},
    [NODE_POWI]  = {REAL,      REAL,           POLES},
    [NODE_SQRT]  = {FROM(0),   FROM(0),        RISES},
    [NODE_POW]   = {FROM(0),   FROM(0),        POLES},
    [NODE_ABS]   = {REAL,      FROM(0),        EVEN},
    [NODE_SIGN]  = {REAL,      WITHIN(1),      ODD, RISES},
    [NODE_STEP]  = {REAL,      {0, 1},         RISES},
    [NODE_FLOOR] = {REAL,      REAL,           RISES},
    [NODE_CEIL]  = {REAL,      REAL,           RISES},
    [NODE_ROUND] = {REAL,      REAL,           ODD, RISES},
    [NODE_MIN]   = {REAL,      REAL,           .direction = {1, 1}},
    [NODE_MAX]   = {REAL,      REAL,           .direction = {1, 1}},
    [NODE_MOD]   = {REAL,      .range = REAL},
    [NODE_HYPOT] = {REAL,      .range = FROM(0)},
    [NODE_CBRT]  = {REAL,      REAL,           ODD, RISES},
    [NODE_EXP]   = {REAL,      FROM(0),        POSITIVE, RISES, INVERSE(LOG)},
    [NODE_EXP2]  = {REAL,      FROM(0),        POSITIVE, RISES, INVERSE(LOG2)},
    [NODE_EXPM1] = {REAL,      FROM(-1),       RISES, INVERSE(LOG1P)},
    [NODE_LOG]   = {FROM(0),   REAL,           POLES, RISES, INVERSE(EXP)},
    [NODE_LOG2]  = {FROM(0),   REAL,           POLES, RISES, INVERSE(EXP2)},
    [NODE_LOG10] = {FROM(0),   REAL,           POLES, RISES},
    [NODE_LOG1P] = {FROM(-1),  REAL,           POLES, RISES, INVERSE(EXPM1)},
    [NODE_SIN]   = {REAL,      WITHIN(1),      ODD},
    [NODE_COS]   = {REAL,      WITHIN(1),      EVEN},
    [NODE_TAN]   = {REAL,      REAL,           POLES, ODD},
    [NODE_ASIN]  = {WITHIN(1), WITHIN(M_PI_2), ODD, RISES},
    [NODE_ACOS]  = {WITHIN(1), {0, M_PI},      FALLS},
    [NODE_ATAN]  = {REAL,      WITHIN(M_PI_2), ODD, RISES},
    [NODE_ATAN2] = {REAL,      .range = WITHIN(M_PI)},
    [NODE_SINH]  = {REAL,      REAL,           ODD, RISES, INVERSE(ASINH)},
    [NODE_COSH]  = {REAL,      FROM(1),        POSITIVE, EVEN},
    [NODE_TANH]  = {REAL,      WITHIN(1),      ODD, RISES, INVERSE(ATANH)},
    [NODE_SECH]  = {REAL,      {0, 1},         POSITIVE, EVEN},
    [NODE_ASINH] = {REAL,      REAL,           ODD, RISES, INVERSE(SINH)},
    [NODE_ACOSH] = {FROM(1),   FROM(0),        RISES},
    [NODE_ATANH] = {WITHIN(1), REAL,           POLES, ODD, RISES, INVERSE(TANH)},
    [NODE_ERF]   = {REAL,      WITHIN(1),      ODD, RISES},
    [NODE_ERFC]  = {REAL,      {0, 2},         POSITIVE, FALLS},
    [NODE_WHERE] = {REAL,      .range = REAL},
};
// clang-format on

const struct op_traits *op_traits(enum node_op op)
{
    return &table[op < NODE_WHERE ? op : NODE_WHERE];
}

bool op_traits_keeps_sign(enum node_op op)
{
    const struct op_traits *t = op_traits(op);
    if (t->direction[0] <= 0 || t->direction[1] != 0 || node_op_jumps(op) ||
        op_traits_has_limited_domain(op))
        return false;
    double value;
    node_op_evaluate(op, 1, &(double){0}, &(double){0}, &value);
    return value == 0;
}

static int find_sign(double x)
{
    return (x > 0) - (x < 0);
}

int op_traits_find_direction(const struct expr_graph *g, const struct expr_node *x, int operand)
{
    const node_id other = operand == 0 ? x->b : x->a;
    if (other == NODE_NONE || g->node[other].op != NODE_CONSTANT || !isfinite(g->node[other].value))
        return op_traits(x->op)->direction[operand];
    const double c = g->node[other].value;
    switch (x->op) {
    case NODE_MUL:
        return find_sign(c);
    case NODE_DIV:
        return operand == 0 ? find_sign(c) : 0;
    case NODE_POWI:
    case NODE_POW:
        if (operand == 1)
            return c > 0 ? find_sign(c - 1) : 0;
        return c > 0 && fmod(c, 2) != 0;
    default:
        return op_traits(x->op)->direction[operand];
    }
}
