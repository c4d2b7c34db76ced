/* See derivatives.h. While F is parsed, _u stands for x + h. The increment h is a node that no text
 * has, and becomes 0 after the differentiation. It is affine in t, as a table may require. */
#include "common/model/builder/derivatives.h"

#include "common/model/builder/prime_notes.h"

#define INCREMENT_ORIGIN 0.7390851332151607

enum { ORDER_MAX = 4 }; /* each order may multiply the size of the formula */

static int parse_order(struct expr_parser *p, struct expr_word w, const char *open, unsigned *order)
{
    struct expr_value x;
    if (!parse_accept(p, ','))
        return parse_fail(p, w.at, "\"%.*s\" takes 3 arguments", EXPR_SHOW(w));
    if (parse_nested(p, open, BIND_ALL, &x) || parse_close(p, open))
        return -1;
    for (*order = 1; *order <= ORDER_MAX; ++*order)
        if (node_is(p->graph, x.node.re, *order))
            return 0;
    parse_fail(p, w.at, "a function can be differentiated at most %d times", ORDER_MAX);
    return err_hint(p->err, "write a lower derivative as a function of its own");
}

static node_id differentiate(struct builder *b, node_id f, struct prime_call call,
                             node_id increment, unsigned order)
{
    struct expr_graph *g = &b->m->graph;
    node_id derivative[ORDER_MAX + 1] = {f};
    if (f == NODE_NONE)
        return f;
    for (unsigned k = 0; k < order; k++)
        derivative[k + 1] = node_derivative(g, derivative[k], increment);
    const node_id zero = node_constant(g, 0);
    prime_notes_substitute(b, &increment, &zero, 1); /* in the primes within F */
    node_id result = node_replace(g, derivative[order], increment, zero);
    for (unsigned k = 0; k < order; k++)
        prime_notes_add(b, call, derivative[k], &result);
    return result;
}

int derivatives_parse(struct builder *b, struct expr_word w, struct expr_value *out)
{
    struct expr_parser *p = &b->parser;
    struct expr_graph *g = p->graph;
    struct expr_value x;
    unsigned order = 0;
    const char *open = p->at, *comma = expr_skip_argument(open + 1);
    p->at = comma;
    if (!parse_accept(p, ','))
        return parse_fail(p, w.at, "\"%.*s\" takes 3 arguments", EXPR_SHOW(w));
    if (parse_nested(p, open, BIND_ALL, &x) ||
        parse_require_real(p, w.at, &x, "the argument of a function with a prime") ||
        parse_order(p, w, open, &order))
        return -1;
    const char *end = p->at;
    const node_id origin = node_constant(g, INCREMENT_ORIGIN + (double)p->depth);
    const node_id increment = node_sub(g, node_variable(g, NODE_TIME, 0), origin);
    const struct expr_value argument = value_real(node_add(g, x.node.re, increment));
    const struct expr_value *outer = b->argument;
    b->argument = &argument;
    p->at = open + 1;
    const int status = parse_nested(p, open, BIND_ALL, out);
    b->argument = outer;
    if (status != 0)
        return -1;
    if (parse_peek(p) != ',')
        return parse_close(p, open) != 0 ? -1 : parse_fail(p, w.at, "the formula is incomplete");
    p->at = end;
    const struct prime_call call = {argument.node.re, x.node.re};
    const node_id re = differentiate(b, out->node.re, call, increment, order);
    const node_id im = differentiate(b, out->node.im, call, increment, order);
    *out = value_of(pair_with(g, out->node, re, im));
    return 0;
}
