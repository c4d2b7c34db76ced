/* See term.h. */
#include "common/hill/drive/term.h"

#include "common/model/hill_form/form.h"
#include <math.h>

static const struct rule {
    enum { BY_FIRST, BY_SECOND, BY_DIFFERENCE, BY_RATIO } by; /* of the operands */
    enum switch_kind kind;                                    /* 0 for other operations */
    double at, every;
} rules[NODE_WHERE] = {
    [NODE_ABS] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_SIGN] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_STEP] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_FLOOR] = {BY_FIRST, SWITCH_BREAK, 0, 1},
    [NODE_CEIL] = {BY_FIRST, SWITCH_BREAK, 0, 1},
    [NODE_ROUND] = {BY_FIRST, SWITCH_BREAK, 0.5, 1},
    [NODE_MIN] = {BY_DIFFERENCE, SWITCH_BREAK, 0, 0},
    [NODE_MAX] = {BY_DIFFERENCE, SWITCH_BREAK, 0, 0},
    [NODE_MOD] = {BY_RATIO, SWITCH_BREAK, 0, 1},
    [NODE_SQRT] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_POW] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_CBRT] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_HYPOT] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_ATAN2] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_ASIN] = {BY_FIRST, SWITCH_BREAK, 1, 2},
    [NODE_ACOS] = {BY_FIRST, SWITCH_BREAK, 1, 2},
    [NODE_TAN] = {BY_FIRST, SWITCH_BREAK, M_PI_2, M_PI},
    [NODE_LOG] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_LOG2] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_LOG10] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_LOG1P] = {BY_FIRST, SWITCH_BREAK, -1, 0},
    [NODE_DIV] = {BY_SECOND, SWITCH_BREAK, 0, 0},
    [NODE_POWI] = {BY_FIRST, SWITCH_BREAK, 0, 0},
    [NODE_EXP] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_EXP2] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_EXPM1] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_SINH] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_COSH] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_TANH] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_SECH] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_ASINH] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_ATAN] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_ERF] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
    [NODE_ERFC] = {BY_FIRST, SWITCH_FEATURE, 0, 0},
};

struct term *term_create(struct expr_graph *g, node_id node)
{
    struct term *t = mem_alloc(1, sizeof *t);
    const uint64_t states = node_find_variables(g, &node, 1, NODE_STATE);
    *t = (struct term){g, node, states << 1 | ((g->node[node].uses & USES_TIME) != 0),
                       evaluator_create_for_graph(g, &node, 1)};
    return t;
}

void term_destroy(struct term *t)
{
    if (t != NULL)
        evaluator_destroy(t->evaluator);
    mem_free(t);
}

static struct evaluator_inputs list_inputs(const struct term *t, const double *const *in,
                                           struct variable_values *state)
{
    for (size_t k = 0; t->inputs >> (1 + k) != 0; k++)
        state[k] = (struct variable_values){in[1 + k], NULL, 1};
    return (struct evaluator_inputs){.time = {in[0], NULL, 1}, .state = state};
}

void term_linearise(const struct term *t, size_t n, const double *const *in, double *value,
                    double *const *slope, double *rounding)
{
    struct variable_values state[HILL_BACKGROUND_MAX];
    const struct evaluator_inputs inputs = list_inputs(t, in, state);
    evaluator_linearise(
        t->evaluator, &inputs, n,
        &(struct linearisation){value, rounding, slope[0], slope + 1, HILL_BACKGROUND_MAX});
}

double term_value(const struct term *t, const double *in, double time_error, double *error)
{
    struct variable_values state[HILL_BACKGROUND_MAX];
    const struct evaluator_inputs inputs = {.time = {in, &time_error, 0}, .state = state};
    double value;
    for (size_t k = 0; t->inputs >> (1 + k) != 0; k++)
        state[k] = (struct variable_values){.value = &in[1 + k]};
    evaluator_run(t->evaluator, &inputs, 1, (double *[]){&value}, error != NULL ? &error : NULL);
    return value;
}

/* Returns NODE_NONE unless the node is a switch. */
static node_id find_argument(struct expr_graph *g, struct expr_node x)
{
    if (x.op >= NODE_WHERE || rules[x.op].kind == 0 ||
        (x.op == NODE_POWI && g->node[x.b].value >= 0))
        return NODE_NONE;
    if (rules[x.op].by >= BY_DIFFERENCE)
        return rules[x.op].by == BY_RATIO ? node_div(g, x.a, x.b) : node_sub(g, x.a, x.b);
    return rules[x.op].by == BY_FIRST ? x.a : x.b;
}

struct term_switch *term_list_switches(const struct term *t)
{
    struct expr_graph *g = t->graph;
    struct term_switch *list = mem_alloc((size_t)t->node + 2, sizeof *list), *next = list;
    bool *is_used AUTO_FREE = node_reachable(g, &t->node, 1);
    for (node_id n = 0; n <= t->node; n++) {
        const enum node_op op = g->node[n].op;
        const node_id argument = is_used[n] ? find_argument(g, g->node[n]) : NODE_NONE;
        if (argument != NODE_NONE && node_varies(g, argument))
            *next++ = (struct term_switch){term_create(g, argument), rules[op].kind, rules[op].at,
                                           rules[op].every, node_op_jumps(op)};
    }
    return list;
}
