/* Comparisons, "and", "or", "not" and where(). A condition becomes its truth value (truth.h). */
#include "common/expr/parser.h"

#include "common/expr/interval.h"
#include <math.h>
#include <string.h>

/* An equality is sought under this many logical operations. */
static constexpr int LOGIC_DEPTH = 5;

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

/* 1 - truth. */
static node_id negate_truth(struct expr_graph *g, node_id truth)
{
    return node_sub(g, node_constant(g, 1), truth);
}

static struct expr_value compare(struct expr_graph *g, node_id x, enum expr_relation relation,
                                 node_id y)
{
    const bool is_reversed = relation == RELATION_LESS_EQUAL || relation == RELATION_GREATER;
    const bool has_equality = relation == RELATION_EQUAL || relation == RELATION_UNEQUAL;
    node_id truth = is_reversed ? node_at_least(g, y, x) : node_at_least(g, x, y);
    if (has_equality) /* both steps switch with x - y, so an equality ends as soon as that moves */
        truth = node_mul(g, truth, node_at_least(g, y, x));
    if (relation == RELATION_LESS || relation == RELATION_GREATER || relation == RELATION_UNEQUAL)
        truth = negate_truth(g, truth);
    return (struct expr_value){pair_real(truth), true, has_equality};
}

int parse_compare(struct expr_parser *p, const char *at, enum expr_relation relation,
                  struct expr_value *x, const struct expr_value *y)
{
    if (parse_require_real(p, at, x, "each side of a comparison") ||
        parse_require_real(p, at, y, "each side of a comparison"))
        return -1;
    *x = compare(p->graph, x->node.re, relation, y->node.re);
    return 0;
}

int parse_join(struct expr_parser *p, const char *at, bool is_and, struct expr_value *x,
               const struct expr_value *y)
{
    struct expr_graph *g = p->graph;
    if (!x->is_condition || !y->is_condition) {
        parse_fail(p, at, "the operator \"%s\" needs a condition on each side",
                   is_and ? "and" : "or");
        return err_hint(p->err, "put a comparison on each side, as in \"x > 0 and x < 1\"");
    }
    node_id a = is_and ? x->node.re : negate_truth(g, x->node.re);
    node_id both = node_mul(g, a, is_and ? y->node.re : negate_truth(g, y->node.re));
    x->node = pair_real(is_and ? both : negate_truth(g, both));
    x->has_equality |= y->has_equality;
    return 0;
}

bool parse_is_negation(struct expr_parser *p, struct expr_word w)
{
    if (!expr_word_is(w, "not"))
        return false;
    const char next = parse_peek(p);
    return expr_word_at(p->at).len > 0 || (next != '\0' && strchr("(.0123456789", next) != NULL) ||
           (next == '-' && p->at[1] != ' ');
}

int parse_negation(struct expr_parser *p, struct expr_word w, struct expr_value *out)
{
    if (parse_nested(p, w.at, BIND_COMPARISON, out))
        return -1;
    if (!out->is_condition) {
        parse_fail(p, w.at, "the operator \"not\" needs a condition");
        return err_hint(p->err, "put a comparison after it, as in \"not x > 0\"");
    }
    out->node = pair_real(negate_truth(p->graph, out->node.re));
    return 0;
}

/* Whether a node is s >= 0, for a function s of the states that cannot be negative. */
static bool always_holds(const struct expr_graph *g, node_id n)
{
    const struct expr_node *x = &g->node[n];
    return x->op == NODE_STEP && (x->uses & USES_STATE) != 0 &&
           interval_bound_node(g, x->a).range.low >= 0;
}

/* For a speed s, the equality s == 0 becomes s <= 0, which can stop a motion as a cutoff does. */
static node_id simplify_equalities(struct expr_graph *g, node_id truth, int depth)
{
    const struct expr_node x = g->node[truth];
    if (depth == 0 || (x.op != NODE_MUL && x.op != NODE_SUB))
        return truth;
    if (x.op == NODE_MUL && g->node[x.a].op == NODE_STEP && g->node[x.b].op == NODE_STEP)
        return always_holds(g, x.a) ? x.b : always_holds(g, x.b) ? x.a : truth;
    const node_id a = simplify_equalities(g, x.a, depth - 1);
    return node_apply(g, x.op, a, simplify_equalities(g, x.b, depth - 1));
}

OWN_STACK_FRAME static struct expr_value choose(struct expr_graph *g, node_id condition,
                                                struct node_pair yes, struct node_pair no)
{
    if (isnan(g->node[condition].value))
        return value_real(condition);
    condition = simplify_equalities(g, condition, LOGIC_DEPTH);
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
    if (p->skips_unselected) {
        p->at = expr_skip_argument(p->at);
        *out = value_real(node_constant(p->graph, 0));
        return 0;
    }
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
