#ifndef TESTS_UNIT_TEXT_EXPR_H
#define TESTS_UNIT_TEXT_EXPR_H

/* An expression that is written as text, with its graph and evaluator. */

#include "common/base/buf.h"
#include "common/expr/scope.h"
#include "common/model/evaluator.h"

enum { EXPR_INPUTS_MAX = 1 + LINEARISATION_STATES_MAX };

/* The inputs are the variables of the scope. As in the terms of a drive, the first is the time and
 * the others are states. */
struct expr {
    struct expr_graph graph;
    node_id root;
    size_t input_count;
    uint64_t uses;
    struct evaluator *evaluator;
};

static inline void expr_destroy(struct expr *e)
{
    if (e == NULL)
        return;
    evaluator_destroy(e->evaluator);
    expr_graph_fini(&e->graph);
    mem_free(e);
}

/* *out is owned, or NULL after a failure. */
static inline int expr_compile(const char *text, const struct expr_scope *s, struct expr **out,
                               struct err *err)
{
    struct expr *e = mem_alloc(1, sizeof *e);
    struct expr_graph *g = &e->graph;
    node_id from[EXPR_INPUTS_MAX] = {0}, to[EXPR_INPUTS_MAX] = {0};
    *out = NULL;
    g->is_literal = true;
    e->root = scope_parse(text, s, g, err);
    if (e->root == NODE_NONE) {
        expr_destroy(e);
        return -1;
    }
    e->input_count = s->variable_count;
    e->uses = node_find_variables(g, &e->root, 1, NODE_PARAMETER);
    for (size_t i = 0; i < e->input_count; i++) {
        from[i] = node_variable(g, NODE_PARAMETER, i);
        to[i] = i == 0 ? node_variable(g, NODE_TIME, 0) : node_variable(g, NODE_STATE, i - 1);
    }
    node_substitute(g, &e->root, 1, from, to, e->input_count, &e->root);
    g->is_literal = false;
    e->evaluator = evaluator_create_for_graph(g, &e->root, 1);
    *out = e;
    return 0;
}

static inline bool expr_uses(const struct expr *e, size_t input)
{
    return (e->uses >> input & 1) != 0;
}

static inline struct evaluator_inputs
expr_list_inputs(const struct expr *e, const double *const *in, struct variable_values *room)
{
    for (size_t i = 0; i < e->input_count; i++)
        room[i] = (struct variable_values){in[i], NULL, 1};
    return (struct evaluator_inputs){.time = room[0], .state = room + 1};
}

/* Takes in[input][i] for i < n. */
static inline void expr_eval_batch(const struct expr *e, size_t n, const double *const *in,
                                   double *out)
{
    struct variable_values room[EXPR_INPUTS_MAX] = {0};
    const struct evaluator_inputs inputs = expr_list_inputs(e, in, room);
    evaluator_run(e->evaluator, &inputs, n, &out, NULL);
}

static inline double expr_eval(const struct expr *e, const double *in)
{
    const double *column[EXPR_INPUTS_MAX] = {0};
    double value;
    for (size_t i = 0; i < e->input_count; i++)
        column[i] = expr_uses(e, i) ? &in[i] : NULL;
    expr_eval_batch(e, 1, column, &value);
    return value;
}

/* `grad`, each grad[input] and `rounding` may be NULL. */
static inline void expr_eval_grad(const struct expr *e, size_t n, const double *const *in,
                                  double *out, double *const *grad, double *rounding)
{
    struct variable_values room[EXPR_INPUTS_MAX] = {0};
    const struct evaluator_inputs inputs = expr_list_inputs(e, in, room);
    struct linearisation result = {.value = out, .rounding = rounding};
    if (grad != NULL)
        result = (struct linearisation){out, rounding, grad[0], grad + 1, e->input_count - 1};
    evaluator_linearise(e->evaluator, &inputs, n, &result);
}

#endif
