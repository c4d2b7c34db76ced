/* Reductions: what a function of time comes down to, such as max(abs(z)) or count(z > 1, t > 300).
 *
 *   reduction = ("max" | "min" | "mean") "(" expression [ "," times ] ")"
 *             | ("first" | "last" | "count") "(" expression relation expression [ "," times ] ")"
 *   times     = [ constant order ] "t" [ order constant ]         as in t > 300, 10 < t < 20
 *
 * Their arguments see functions of time, and are code of their own. */
#include "common/expr/internal.h"
#include "common/base/buf.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum relation { NO_RELATION, ABOVE, BELOW, EQUAL };

static const char *const names[] = {"max", "min", "mean", "first", "last", "count"};

static bool find_kind(struct expr_word w, enum expr_reduction_kind *kind)
{
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strlen(names[i]) == w.len && memcmp(names[i], w.at, w.len) == 0) {
            *kind = (enum expr_reduction_kind)i;
            return true;
        }
    return false;
}

/* Whether what is in brackets is two numbers: a comma, and no relation after it. */
static bool has_two_numbers(const char *open)
{
    int depth = 0, commas = 0;
    for (const char *at = open; *at; at++) {
        depth += (*at == '(' || *at == '[') - (*at == ')' || *at == ']');
        if (depth == 0)
            break;
        commas += depth == 1 && *at == ',';
        if (commas > 0 && strchr("<>=", *at))
            return false;
    }
    return commas > 0;
}

bool parse_is_reduction(struct expr_parser *p, struct expr_word w)
{
    enum expr_reduction_kind kind;
    return (p->scope->functions || p->reduction) && find_kind(w, &kind) &&
           !(kind <= EXPR_MIN && has_two_numbers(p->at));
}

static enum relation take_relation(struct expr_parser *p)
{
    char c = parse_peek(p);
    enum relation r = c == '>' ? ABOVE : c == '<' ? BELOW : c == '=' ? EQUAL : NO_RELATION;
    if (r != NO_RELATION)
        p->at += p->at[1] == '=' ? 2 : 1;
    return r;
}

/* ---- the times that count ---- */

static int wrong_times(struct expr_parser *p, const char *at)
{
    parse_fail(p, at, "expected a time window: a comparison of t with numbers");
    return err_hint(p->err, "write t > 300, or 10 < t < 20");
}

/* x relation y, one of which is t and the other a constant. */
static bool limit_times(struct expr_reduction *r, const struct expr_operand *x,
                        enum relation relation, const struct expr_operand *y)
{
    bool turned = y->ref.kind == EXPR_INPUT;
    const struct expr_operand *t = turned ? y : x, *limit = turned ? x : y;
    if (t->ref.kind != EXPR_INPUT || t->ref.index != 0 || limit->ref.kind != EXPR_CONSTANT ||
        relation == NO_RELATION || relation == EQUAL)
        return false;
    if ((relation == ABOVE) != turned)
        r->from = fmax(r->from, limit->constant.value);
    else
        r->to = fmin(r->to, limit->constant.value);
    return true;
}

static int parse_times(struct expr_parser *p, const char *open, struct expr_reduction *r)
{
    struct expr_operand x, y, z;
    parse_peek(p);
    const char *at = p->at;
    if (parse_nested(p, open, 0, &x))
        return -1;
    enum relation relation = take_relation(p);
    if (relation == NO_RELATION)
        return wrong_times(p, at);
    if (parse_nested(p, open, 0, &y))
        return -1;
    if (!limit_times(r, &x, relation, &y))
        return wrong_times(p, at);
    relation = take_relation(p);
    if (relation == NO_RELATION)
        return 0;
    if (parse_nested(p, open, 0, &z))
        return -1;
    return limit_times(r, &y, relation, &z) ? 0 : wrong_times(p, at);
}

/* ---- the function ---- */

static int wrong_relation(struct expr_parser *p, struct expr_word w, enum relation relation)
{
    if (relation != NO_RELATION) {
        parse_fail(p, w.at, "\"%.*s\" takes a function of time, not a condition", EXPR_SHOW(w));
        return err_hint(p->err, "write %.*s(abs(z)), or count(z > 1)", EXPR_SHOW(w));
    }
    parse_fail(p, w.at, "\"%.*s\" needs a condition", EXPR_SHOW(w));
    return err_hint(p->err, "write %.*s(z > 1)", EXPR_SHOW(w));
}

/* left > right is left - right > 0. */
static int parse_condition(struct expr_parser *p, const char *open, enum relation relation,
                           struct expr_reduction *r, struct expr_operand *x)
{
    struct expr_operand left = *x, right;
    const char *at = p->at;
    if (parse_nested(p, open, 0, &right))
        return -1;
    r->is_passage = relation == EQUAL;
    return parse_built(p, at,
                       relation == BELOW ? expr_build_op(p->b, EXPR_SUB, &right, &left, x)
                                         : expr_build_op(p->b, EXPR_SUB, &left, &right, x),
                       x);
}

static int parse_body(struct expr_parser *p, struct expr_word w, struct expr_reduction *r,
                      struct expr_operand *x)
{
    const char *open = p->at++;
    if (parse_nested(p, open, 0, x))
        return -1;
    enum relation relation = take_relation(p);
    if ((r->kind >= EXPR_FIRST) != (relation != NO_RELATION))
        return wrong_relation(p, w, relation);
    if (relation != NO_RELATION && parse_condition(p, open, relation, r, x))
        return -1;
    if (parse_peek(p) == ',') {
        p->at++;
        if (parse_times(p, open, r))
            return -1;
    }
    return parse_close_bracket(p, open, ')');
}

int parse_reduction(struct expr_parser *p, struct expr_word w, struct expr_operand *out)
{
    struct expr_reduction r = {.from = -INFINITY, .to = INFINITY};
    struct expr_scope inner = *p->scope;
    struct expr_parser outer = *p;
    struct expr_operand x;
    find_kind(w, &r.kind);
    if (p->reduction) {
        parse_fail(p, w.at, "\"%.*s\" cannot be nested in \"%s\"", EXPR_SHOW(w), p->reduction);
        return err_hint(p->err, "combine reductions without nesting, as in max(z) - mean(z)");
    }
    if (p->constant)
        return parse_not_constant(p, w);
    inner.variables = inner.functions;
    inner.variable_count = inner.function_count;
    inner.functions = NULL;
    inner.values = NULL; /* they belong to the variables outside */
    inner.solution_count = 0;
    p->reduction = names[r.kind];
    p->scope = &inner;
    p->b = mem_alloc(1, sizeof *p->b);
    int failed = parse_body(p, w, &r, &x);
    if (!failed)
        r.of = expr_build_finish(p->b, &x, inner.variable_count);
    mem_free(p->b);
    p->b = outer.b;
    p->scope = outer.scope;
    p->reduction = NULL;
    if (failed)
        return -1;
    p->b->calls_libm |= r.of->calls_libm;
    struct expr_reduction *kept = mem_alloc(1, sizeof *kept);
    *kept = r;
    *out = expr_build_reduction(p->b, outer.scope->variable_count, kept);
    return 0;
}
