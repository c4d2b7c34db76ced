/* The syntax of reductions over time, such as max(abs(z)) or count(z > 1, t > 300).
 *
 *   reduction = ("max" | "min" | "mean") "(" expression [ "," window ] ")"
 *             | ("first" | "last" | "count") "(" condition [ "," window ] ")"
 *   window    = [ bound order ] "t" [ order bound ]         as in t > 300, 10 < t < 20 */
#include "common/expr/parser.h"

#include <string.h>

static const char *const names[] = {"max", "min", "mean", "first", "last", "count"};

/* Whether the brackets at p->at hold two numbers: a comma, and no window after it. */
static bool has_two_numbers(const struct expr_parser *p)
{
    int depth = 0, commas = 0;
    for (const char *at = p->at; *at; at++) {
        depth += (*at == '(' || *at == '[') - (*at == ')' || *at == ']');
        if (depth == 0)
            break;
        commas += depth == 1 && *at == ',';
        if (commas > 0 && depth == 1 && parse_is_relation(at))
            return false;
    }
    return commas > 0;
}

bool parse_is_reduction(struct expr_parser *p, struct expr_word w, enum expr_reduction_kind *kind)
{
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (expr_word_is(w, names[i])) {
            *kind = (enum expr_reduction_kind)i;
            return *kind > EXPR_MIN || !has_two_numbers(p);
        }
    return false;
}

static int require_condition(struct expr_parser *p, struct expr_word w, const struct expr_value *x)
{
    if (x->is_condition)
        return 0;
    parse_fail(p, w.at, "the argument of \"%.*s\" must be a condition", EXPR_SHOW(w));
    return err_hint(p->err, "for example, write %.*s(%s > 1)", EXPR_SHOW(w),
                    p->dialect->has_primes ? "x" : "z");
}

int parse_reduced(struct expr_parser *p, struct expr_word w, const char *open,
                  enum expr_reduction_kind kind, struct expr_value *out)
{
    if (parse_nested(p, open, BIND_ALL, out))
        return -1;
    if (kind >= EXPR_FIRST)
        return require_condition(p, w, out);
    return kind == EXPR_MEAN ? 0 : parse_require_real(p, w.at, out, "the argument of max or min");
}

/* Narrows the window by "x relation y", if one side is the time and the other a bound. */
static bool narrow_window(struct expr_graph *g, const struct expr_value side[2],
                          enum expr_relation relation, node_id time, unsigned excluded,
                          node_id bound[2], bool is_closed[2])
{
    bool is_reversed = side[1].node.re == time;
    struct node_pair t = side[is_reversed].node, limit = side[!is_reversed].node;
    if (t.re != time || t.im != NODE_NONE || limit.im != NODE_NONE ||
        (pair_uses(g, limit) & excluded) != 0 || relation >= RELATION_EQUAL)
        return false;
    bool is_upper = (relation <= RELATION_LESS_EQUAL) != is_reversed;
    node_id old = bound[is_upper];
    is_closed[is_upper] = (old == NODE_NONE || is_closed[is_upper]) &&
                          (relation == RELATION_LESS_EQUAL || relation == RELATION_GREATER_EQUAL);
    bound[is_upper] =
        old == NODE_NONE ? limit.re : node_apply(g, is_upper ? NODE_MIN : NODE_MAX, old, limit.re);
    return true;
}

int parse_window(struct expr_parser *p, const char *open, node_id time, unsigned excluded,
                 node_id bound[2], bool is_closed[2])
{
    struct expr_value side[2];
    bound[0] = bound[1] = NODE_NONE;
    is_closed[0] = is_closed[1] = false;
    parse_peek(p);
    const char *at = p->at;
    if (parse_nested(p, open, BIND_SUM, &side[1]))
        return -1;
    for (enum expr_relation relation = parse_relation(p); relation != RELATION_NONE;) {
        side[0] = side[1];
        if (parse_nested(p, open, BIND_SUM, &side[1]))
            return -1;
        if (!narrow_window(p->graph, side, relation, time, excluded, bound, is_closed))
            break;
        relation = parse_relation(p);
        if (relation == RELATION_NONE)
            return 0;
    }
    parse_fail(p, at, "this argument must be a time window, which compares t with numbers");
    return err_hint(p->err, "for example, write t > 300, or 10 < t < 20");
}
