/* Comparisons, "and", "or" and where(). A condition has the value 0 or 1, made of step functions,
 * and a continuous margin whose zeros are the times at which it changes. */
#include "common/expr/parser.h"

#include <string.h>

static const struct {
    const char *text;
    enum expr_relation relation;
} relations[] = {
    {"<=", RELATION_LESS_EQUAL},    {"≤", RELATION_LESS_EQUAL},    {"<", RELATION_LESS},
    {">=", RELATION_GREATER_EQUAL}, {"≥", RELATION_GREATER_EQUAL}, {">", RELATION_GREATER},
    {"==", RELATION_EQUAL},         {"=", RELATION_EQUAL},         {"!=", RELATION_UNEQUAL},
    {"≠", RELATION_UNEQUAL},
};

/* Returns the operator at *at, and moves *at past it. */
static enum expr_relation take_relation(const char **at)
{
    for (size_t i = 0; i < sizeof relations / sizeof *relations; i++) {
        size_t len = strlen(relations[i].text);
        if (strncmp(*at, relations[i].text, len) == 0) {
            *at += len;
            return relations[i].relation;
        }
    }
    return RELATION_NONE;
}

bool parse_is_relation(const char *at)
{
    return take_relation(&at) != RELATION_NONE;
}

enum expr_relation parse_relation(struct expr_parser *p)
{
    parse_peek(p);
    return take_relation(&p->at);
}

static node_id call(struct expr_graph *g, enum node_op op, node_id x)
{
    return node_apply(g, op, x, NODE_NONE);
}

/* 1 - truth. */
static node_id negate_truth(struct expr_graph *g, node_id truth)
{
    return node_sub(g, node_constant(g, 1), truth);
}

static struct expr_value compare(struct expr_graph *g, node_id x, enum expr_relation relation,
                                 node_id y)
{
    bool is_less = relation == RELATION_LESS || relation == RELATION_LESS_EQUAL;
    node_id high = is_less ? y : x, low = is_less ? x : y, margin = node_sub(g, high, low);
    if (relation == RELATION_LESS_EQUAL || relation == RELATION_GREATER_EQUAL)
        return (struct expr_value){pair_real(call(g, NODE_STEP, margin)), CONDITION_NONNEGATIVE,
                                   margin};
    if (relation == RELATION_LESS || relation == RELATION_GREATER) {
        node_id truth = negate_truth(g, call(g, NODE_STEP, node_sub(g, low, high)));
        return (struct expr_value){pair_real(truth), CONDITION_POSITIVE, margin};
    }
    /* Both steps switch with the margin itself, so an equality ends as soon as it moves. */
    node_id above = call(g, NODE_STEP, margin);
    node_id equals = node_mul(g, above, call(g, NODE_STEP, node_sub(g, low, high)));
    if (relation == RELATION_EQUAL)
        return (struct expr_value){pair_real(equals), CONDITION_ZERO, margin};
    node_id differs = negate_truth(g, equals);
    return (struct expr_value){pair_real(differs), CONDITION_POSITIVE, call(g, NODE_ABS, margin)};
}

/* Whether the condition holds on one side of a margin. */
static bool has_margin(const struct expr_value *x)
{
    return x->condition != CONDITION_ZERO && x->margin != NODE_NONE;
}

int parse_join(struct expr_parser *p, const char *at, bool is_and, struct expr_value *x,
               const struct expr_value *y)
{
    struct expr_graph *g = p->graph;
    if (x->condition == CONDITION_NONE || y->condition == CONDITION_NONE) {
        parse_fail(p, at, "the operator \"%s\" needs a condition on each side",
                   is_and ? "and" : "or");
        return err_hint(p->err, "put a comparison on each side, as in \"x > 0 and x < 1\"");
    }
    node_id a = is_and ? x->node.re : negate_truth(g, x->node.re);
    node_id both = node_mul(g, a, is_and ? y->node.re : negate_truth(g, y->node.re));
    struct expr_value joined = value_real(is_and ? both : negate_truth(g, both));
    joined.condition = CONDITION_POSITIVE;
    if (has_margin(x) && has_margin(y)) {
        joined.condition = x->condition == y->condition ? x->condition : CONDITION_POSITIVE;
        joined.margin = node_apply(g, is_and ? NODE_MIN : NODE_MAX, x->margin, y->margin);
    }
    *x = joined;
    return 0;
}

int parse_comparisons(struct expr_parser *p, struct expr_value *x)
{
    struct expr_value left = *x, right;
    for (bool is_first = true;; is_first = false) {
        /* Outside brackets, a single "=" is the sign of an equation. */
        if (parse_peek(p) == '=' && p->at[1] != '=' && p->depth == 0)
            return 0;
        const char *at = p->at;
        enum expr_relation relation = parse_relation(p);
        if (relation == RELATION_NONE)
            return 0;
        if (parse_operand(p, at, BIND_SUM, &right) ||
            parse_require_real(p, at, &left, "each side of a comparison") ||
            parse_require_real(p, at, &right, "each side of a comparison"))
            return -1;
        struct expr_value link = compare(p->graph, left.node.re, relation, right.node.re);
        if (is_first)
            *x = link;
        else if (parse_join(p, at, true, x, &link))
            return -1;
        left = right;
    }
}

static struct expr_value choose(struct expr_graph *g, node_id condition, struct node_pair yes,
                                struct node_pair no)
{
    node_id re = node_where(g, condition, yes.re, no.re), yes_im = pair_imaginary(g, yes);
    node_id im = node_where(g, condition, yes_im, pair_imaginary(g, no));
    return value_of(pair_with(g, pair_find_type(yes) > pair_find_type(no) ? yes : no, re, im));
}

/* A branch that a constant condition rules out need not be finite: where(k > 0, 1/k, 0). */
static int parse_branch(struct expr_parser *p, const char *open, node_id condition, bool is_yes,
                        struct expr_value *out)
{
    const struct expr_node c = p->graph->node[condition];
    if (c.op != NODE_CONSTANT || (c.value != 0) == is_yes)
        return parse_nested(p, open, BIND_ALL, out);
    bool is_lenient = p->is_lenient, has_infinity = p->has_infinity;
    p->is_lenient = true;
    int failed = parse_nested(p, open, BIND_ALL, out);
    p->is_lenient = is_lenient;
    p->has_infinity = has_infinity;
    return failed;
}

int parse_where(struct expr_parser *p, struct expr_word w, struct expr_value *out)
{
    const char *open = p->at++;
    struct expr_value condition, branch[2];
    if (parse_nested(p, open, BIND_ALL, &condition) ||
        parse_require_real(p, w.at, &condition, "a condition"))
        return -1;
    for (int i = 0; i < 2; i++) {
        if (!parse_accept(p, ',')) {
            parse_fail(p, w.at, "the function \"%.*s\" takes 3 arguments", EXPR_SHOW(w));
            return err_hint(p->err, "write where(condition, value if true, value if false)");
        }
        if (parse_branch(p, open, condition.node.re, i == 0, &branch[i]))
            return -1;
    }
    *out = choose(p->graph, condition.node.re, branch[0].node, branch[1].node);
    return parse_close(p, open);
}

int parse_conditional(struct expr_parser *p, const char *at, struct expr_value *x)
{
    struct expr_value condition, no;
    if (parse_nested(p, at, BIND_ALL, &condition) ||
        parse_require_real(p, at, &condition, "a condition"))
        return -1;
    parse_peek(p);
    if (!expr_word_is(expr_word_at(p->at), "else")) {
        parse_fail(p, at, "this \"if\" has no \"else\"");
        return err_hint(p->err, "use the form \"x if condition else y\"");
    }
    p->at += strlen("else");
    if (parse_branch(p, at, condition.node.re, false, &no))
        return -1;
    *x = choose(p->graph, condition.node.re, x->node, no.node);
    return 0;
}
