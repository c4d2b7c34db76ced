/* See scope.h. */
#include "common/expr/scope.h"

#include "common/expr/internal.h"
#include <math.h>

static bool find_word(struct expr_word w, const char *const *names, size_t count, size_t *index)
{
    for (*index = 0; *index < count; ++*index)
        if (expr_word_is(w, names[*index]))
            return true;
    return false;
}

static bool find_variable(const struct expr_scope *s, struct expr_word w, size_t *index)
{
    return find_word(w, s->variables, s->variable_count, index);
}

static const struct expr_name *find_definition(const struct expr_scope *s, struct expr_word w)
{
    for (size_t i = 0; i < s->names.count; i++)
        if (expr_word_is(w, s->names.list[i].name))
            return &s->names.list[i];
    return NULL;
}

/* A definition is read as if it were written here, in parentheses. */
static int parse_definition(struct expr_parser *p, struct expr_word w, const char *definition,
                            struct expr_value *out)
{
    const char *text = p->text, *at = p->at;
    p->text = p->at = definition;
    const int status = parse_nested(p, p->at, BIND_ALL, out);
    p->text = text;
    p->at = at;
    if (status != 0 && p->err != NULL) {
        p->err->column = (int)(w.at - text) + 1;
        err_prefix(p->err, "in the definition %.*s = \"%.100s\"", EXPR_SHOW(w), definition);
    }
    return status;
}

static int parse_plain(struct expr_parser *p, struct expr_word w, struct expr_value *out)
{
    const struct expr_name *own = find_definition(p->context, w);
    size_t index;
    double value = own != NULL ? own->value : 0;
    if (own != NULL && own->text != NULL)
        return parse_definition(p, w, own->text, out);
    if (own == NULL && find_variable(p->context, w, &index))
        *out = value_real(node_variable(p->graph, NODE_PARAMETER, index));
    else if (own != NULL || parse_find_constant(w, &value))
        *out = value_real(node_constant(p->graph, value));
    else if (parse_is_negation(p, w))
        return parse_negation(p, w, out);
    else
        return parse_unknown(p, w, p->context);
    return 0;
}

/* Takes "(t)" or "[t]" if it follows. */
static bool take_time_argument(struct expr_parser *p)
{
    const char *open = p->at++;
    if (parse_accept(p, 't') && parse_accept(p, *open == '(' ? ')' : ']'))
        return true;
    p->at = open;
    return false;
}

/* Returns what the name is, if it stands for a number; otherwise NULL. */
static const char *describe_number(const struct expr_scope *s, struct expr_word w)
{
    size_t index;
    double value;
    if (find_definition(s, w) != NULL)
        return "a parameter of the job";
    if (find_variable(s, w, &index))
        return "a variable";
    return parse_find_constant(w, &value) ? "a number" : NULL;
}

static int parse_call(struct expr_parser *p, struct expr_word w, struct expr_value *out)
{
    const char *number = describe_number(p->context, w);
    if (*p->at == '[' && expr_word_is(w, "t")) {
        parse_fail(p, w.at, "an output time t[k] cannot be used in this expression");
        return err_hint(p->err, "use t[k] only in outputs");
    }
    if (number == NULL && parse_is_negation(p, w))
        return parse_negation(p, w, out);
    if (number == NULL)
        return parse_is_function(p, w) ? parse_function(p, w, out)
                                       : parse_unknown(p, w, p->context);
    if (*p->at == '[')
        return parse_fail(p, w.at, "\"%.*s\" is a single number, so it cannot have an index",
                          EXPR_SHOW(w));
    parse_fail(p, w.at, "\"%.*s\" is %s, not a function", EXPR_SHOW(w), number);
    if (take_time_argument(p))
        return err_hint(p->err, "write %.*s instead of %.*s(t)", EXPR_SHOW(w), EXPR_SHOW(w));
    return err_hint(p->err, "if you meant a product, write %.*s*(...)", EXPR_SHOW(w));
}

static int parse_name(struct expr_parser *p, struct expr_word w, struct expr_value *out)
{
    const char next = parse_peek(p);
    if (next != '(' && next != '[')
        return parse_plain(p, w, out);
    return parse_call(p, w, out);
}

node_id scope_parse(const char *text, const struct expr_scope *scope, struct expr_graph *g,
                    struct err *err)
{
    static const struct expr_dialect dialect = {.parse_name = parse_name,
                                                .text_max = EXPR_TEXT_MAX,
                                                .depth_max = EXPR_DEPTH_MAX,
                                                .token_max = EXPR_NODES_MAX};
    struct expr_parser p = {.dialect = &dialect, .graph = g, .context = (void *)scope, .err = err};
    struct expr_value x;
    return parse_text(&p, text, &x) == 0 ? x.node.re : NODE_NONE;
}

int scope_evaluate(const char *text, const struct expr_scope *scope, const double *values,
                   struct expr_summary *out, struct err *err)
{
    struct expr_graph g = {.is_literal = true};
    const node_id root = scope_parse(text, scope, &g, err);
    *out = (struct expr_summary){node_find_variables(&g, &root, 1, NODE_PARAMETER), NAN};
    if (root != NODE_NONE && (out->uses == 0 || values != NULL))
        out->value = node_evaluate(&g, root, values).value;
    expr_graph_fini(&g);
    return root != NODE_NONE ? 0 : -1;
}
