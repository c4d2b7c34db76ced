/* See formula.h. The nodes are copied into a new graph, in which the variables are inputs or
 * constants, and code is generated from that. A branch that a constant condition rules out is not
 * copied, so it need not be finite: where(k > 0, 1/k, 0). */
#include "common/expr/formula.h"

#include "common/base/number.h"
#include "common/expr/internal.h"
#include <assert.h>
#include <math.h>
#include <string.h>

/* The copy of one formula, with one list of inputs. */
struct copy {
    const struct formula *formula;
    const struct formula_context *context;
    const size_t *input;
    size_t input_count;
    struct expr_graph *graph;
    node_id *image;      /* [node] in the graph, or NODE_NONE */
    const node_id *term; /* [term] in the graph */
    struct err *err;
};

static struct copy begin_copy(struct copy like, const struct formula *f)
{
    like.formula = f;
    like.image = mem_alloc(f->node_count, sizeof *like.image);
    memset(like.image, 0xff, f->node_count * sizeof *like.image);
    return like;
}

static bool is_constant(const struct expr_graph *g, node_id n)
{
    assert(g->node != NULL);
    return g->node[n].op == NODE_CONSTANT;
}

/* Adds the place of node n to the error, and returns NODE_NONE. */
static node_id locate_error(const struct copy *c, node_id n)
{
    const struct formula *f = c->formula;
    size_t i = 0;
    while (i < f->place_count && f->place[i].end <= n)
        i++;
    if (i == f->place_count)
        return NODE_NONE;
    expr_locate_error(c->err, f->place[i].column);
    if (f->place[i].context != NULL)
        err_prefix(c->err, "%s", f->place[i].context);
    return NODE_NONE;
}

/* ---- nodes: each function returns the copy, or NODE_NONE after an error ---- */

static node_id copy_node(struct copy *c, node_id n);

static node_id copy_binding(struct copy *c, const struct formula_binding *binding)
{
    if (binding->formula == NULL)
        return node_rounded(c->graph, binding->value, binding->error);
    struct copy inner = begin_copy(*c, binding->formula);
    node_id root = copy_node(&inner, binding->formula->root);
    mem_free(inner.image);
    return root;
}

static node_id copy_variable(struct copy *c, size_t variable)
{
    const struct formula_bindings *bindings = &c->context->bindings;
    for (size_t i = 0; i < bindings->count; i++)
        if (bindings->list[i].variable == variable)
            return copy_binding(c, &bindings->list[i]);
    for (size_t i = 0; i < c->input_count; i++)
        if (c->input[i] == variable)
            return node_variable(c->graph, NODE_PARAMETER, i);
    err_set(c->err, ERR_JOB_REFUSED,
            "the expression uses a variable that is not allowed in this part of the job");
    return NODE_NONE;
}

static node_id copy_where(struct copy *c, const struct expr_node *x)
{
    node_id condition = copy_node(c, x->a);
    if (condition == NODE_NONE)
        return NODE_NONE;
    if (is_constant(c->graph, condition))
        return copy_node(c, c->graph->node[condition].value != 0 ? x->b : x->c);
    node_id yes = copy_node(c, x->b), no = yes != NODE_NONE ? copy_node(c, x->c) : NODE_NONE;
    return no != NODE_NONE ? node_where(c->graph, condition, yes, no) : NODE_NONE;
}

static node_id copy_operation(struct copy *c, node_id n)
{
    const struct expr_node *x = &c->formula->node[n];
    node_id a = copy_node(c, x->a);
    node_id b = a != NODE_NONE && x->b != NODE_NONE ? copy_node(c, x->b) : NODE_NONE;
    if (a == NODE_NONE || (x->b != NODE_NONE && b == NODE_NONE))
        return NODE_NONE;
    node_id result = node_apply(c->graph, x->op, a, b);
    const struct expr_node *y = &c->graph->node[result];
    if (y->op != NODE_CONSTANT || isfinite(y->value))
        return result;
    char value[NUMBER_TEXT];
    number_format(y->value, value);
    err_set(c->err, ERR_JOB_REFUSED, EXPR_NOT_FINITE, value);
    return locate_error(c, n);
}

static node_id copy_node(struct copy *c, node_id n)
{
    const struct expr_node *x = &c->formula->node[n];
    if (c->image[n] != NODE_NONE)
        return c->image[n];
    switch (x->op) {
    case NODE_CONSTANT:
        return c->image[n] = node_rounded(c->graph, x->value, x->rounding);
    case NODE_PARAMETER:
        return c->image[n] = copy_variable(c, x->index);
    case NODE_OBSERVABLE:
        assert(c->term != NULL);
        return c->term[x->index];
    case NODE_WHERE:
        return c->image[n] = copy_where(c, x);
    default:
        return c->image[n] = copy_operation(c, n);
    }
}

/* ---- terms ---- */

/* Leaves *value as it is if n is NODE_NONE. */
static int evaluate_constant(struct copy *c, node_id n, double *value)
{
    if (n == NODE_NONE)
        return 0;
    node_id constant = copy_node(c, n);
    if (constant == NODE_NONE)
        return -1;
    if (!is_constant(c->graph, constant))
        return err_set(c->err, ERR_JOB_REFUSED, "the time argument must be a constant");
    *value = c->graph->node[constant].value;
    return 0;
}

int expr_time_index(double k, size_t count, size_t *index, struct err *err)
{
    char text[NUMBER_TEXT];
    if (k == floor(k) && k >= -(double)count && k < (double)count) {
        *index = (size_t)(k < 0 ? k + (double)count : k);
        return 0;
    }
    *index = 0;
    number_format(k, text);
    if (count == 0)
        return err_set(err, ERR_JOB_REFUSED, "t[%s] does not exist: the list of times is empty",
                       text);
    if (k != floor(k)) {
        err_set(err, ERR_JOB_REFUSED, "the index in t[%s] must be an integer", text);
        return err_hint(err, "t[k] is the output time with index k, counted from 0");
    }
    if (k < 0)
        err_set(err, ERR_JOB_REFUSED,
                "the index in t[%s] is out of range; the lowest allowed index is -%zu", text,
                count);
    else
        err_set(err, ERR_JOB_REFUSED,
                "the index in t[%s] is out of range; the last output time is t[%zu], because the "
                "job has %zu times",
                text, count - 1, count);
    if (count > 3)
        return -1;
    return err_hint(err, "to get more output times, give a count, as in \"t\": {\"from\": 0, "
                         "\"to\": 10, \"count\": 201}");
}

static node_id copy_time(struct copy *c, const struct formula_term *term)
{
    double k = 0;
    size_t index;
    if (evaluate_constant(c, term->argument, &k) != 0)
        return NODE_NONE;
    if (expr_time_index(k, c->context->time_count, &index, c->err) == 0)
        return node_constant(c->graph, c->context->times[index]);
    expr_locate_error(c->err, term->column);
    return NODE_NONE;
}

/* Returns the owned reduction, or NULL after an error. */
static struct expr_reduction *compile_reduction(struct copy *c, const struct formula_term *term)
{
    struct expr_reduction r = {
        .kind = term->reduction, .is_passage = term->is_passage, .from = -INFINITY, .to = INFINITY};
    if (evaluate_constant(c, term->from, &r.from) != 0 ||
        evaluate_constant(c, term->to, &r.to) != 0)
        return NULL;
    struct copy inner = begin_copy(*c, c->formula);
    inner.input = c->context->function;
    inner.input_count = c->context->function_count;
    node_id root = copy_node(&inner, term->argument);
    mem_free(inner.image);
    r.of = root != NODE_NONE ? expr_generate(c->graph, root, inner.input_count, c->err) : NULL;
    if (r.of == NULL)
        return NULL;
    r.formula = formula_create(c->graph, root);
    struct expr_reduction *kept = mem_alloc(1, sizeof *kept);
    *kept = r;
    return kept;
}

/* Equal solutions at equal times share an input. `uses` has room for one more. */
static node_id copy_term(struct copy *c, const struct formula_term *term, struct expr_use *uses,
                         size_t *count)
{
    struct expr_use use = {0};
    if (term->kind == FORMULA_TIME)
        return copy_time(c, term);
    if (term->kind == FORMULA_SOLUTION) {
        use = (struct expr_use){.solution = term->solution, .time = EXPR_EACH_TIME};
        if (evaluate_constant(c, term->argument, &use.time) != 0)
            return NODE_NONE;
    } else {
        use.reduction = compile_reduction(c, term);
        if (use.reduction == NULL)
            return NODE_NONE;
    }
    size_t i = 0;
    while (i < *count && (use.reduction != NULL || uses[i].reduction != NULL ||
                          uses[i].solution != use.solution || uses[i].time != use.time))
        i++;
    if (i == *count)
        uses[(*count)++] = use;
    return node_variable(c->graph, NODE_PARAMETER, c->input_count + i);
}

int formula_compile(const struct formula *f, const struct formula_context *context,
                    struct expr **out, struct err *err)
{
    struct expr_graph graph = {.is_literal = true};
    node_id *term = mem_alloc(f->term_count + 1, sizeof *term);
    struct expr_use *uses = mem_alloc(f->term_count + 1, sizeof *uses);
    size_t use_count = 0;
    struct copy c = begin_copy((struct copy){.context = context,
                                             .input = context->input,
                                             .input_count = context->input_count,
                                             .graph = &graph,
                                             .term = term,
                                             .err = err},
                               f);
    bool has_terms = true;
    for (size_t i = 0; has_terms && i < f->term_count; i++) {
        term[i] = copy_term(&c, &f->term[i], uses, &use_count);
        has_terms = term[i] != NODE_NONE;
    }
    node_id root = has_terms ? copy_node(&c, f->root) : NODE_NONE;
    *out = root != NODE_NONE ? expr_generate(&graph, root, c.input_count + use_count, err) : NULL;
    mem_free(c.image);
    mem_free(term);
    expr_graph_fini(&graph);
    if (*out == NULL) {
        expr_free_uses(uses, use_count);
        return -1;
    }
    (*out)->variable_count = c.input_count;
    (*out)->uses = uses;
    (*out)->use_count = use_count;
    return 0;
}

struct formula *formula_bind(const struct formula *f, const struct formula_context *context,
                             struct err *err)
{
    struct expr_graph graph = {0};
    struct copy c = {.context = context,
                     .input = context->input,
                     .input_count = context->input_count,
                     .graph = &graph,
                     .err = err};
    const node_id root = copy_binding(&c, &(struct formula_binding){.formula = f});
    struct formula *bound = root != NODE_NONE ? formula_create(&graph, root) : NULL;
    expr_graph_fini(&graph);
    return bound;
}

double formula_evaluate(const struct formula *f, struct formula_bindings bindings)
{
    const struct formula_context context = {.bindings = bindings};
    struct expr *e;
    if (formula_compile(f, &context, &e, NULL) != 0)
        return (double)NAN;
    double value = expr_eval(e, NULL);
    expr_destroy(e);
    return value;
}

double formula_rounding(const struct formula *f, struct formula_bindings bindings)
{
    const struct formula_context context = {.bindings = bindings};
    struct expr *e;
    double value, rounding;
    if (formula_compile(f, &context, &e, NULL) != 0)
        return (double)NAN;
    expr_eval_grad(e, 1, NULL, &value, NULL, &rounding);
    expr_destroy(e);
    return rounding;
}

struct formula_binding *formula_bindings_prepend(struct formula_binding first,
                                                 struct formula_bindings others)
{
    struct formula_binding *list = mem_alloc(others.count + 1, sizeof *list);
    list[0] = first;
    for (size_t i = 0; i < others.count; i++)
        list[1 + i] = others.list[i];
    return list;
}
