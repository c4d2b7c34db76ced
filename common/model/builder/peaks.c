/* See peaks.h. */
#include "common/model/builder/peaks.h"

#include "common/model/builder/inner_results.h"
#include "common/model/noise.h"

/* The time has no peaks, so peak(t) is the job's parameter or output of that name. */
static bool is_hidden(struct builder *b, struct expr_word w, const char *open)
{
    const struct symbol *s = symbols_find(b, w);
    const struct expr_word argument = expr_word_at(expr_skip_spaces(open + 1));
    const bool has_only_t =
        expr_word_is(argument, "t") && *expr_skip_spaces(argument.at + 1) == ')';
    return symbols_find_variable(b, w) != NULL || has_only_t ||
           (s != NULL && symbols_is_function(b, s));
}

bool peaks_is_next(struct builder *b)
{
    parse_peek(&b->parser);
    const struct expr_word w = expr_word_at(b->parser.at);
    const char *open = expr_skip_spaces(w.at + w.len);
    if (!expr_word_is(w, "peak") || *open != '(' || is_hidden(b, w, open))
        return false;
    const char *end = open;
    do
        end = expr_skip_argument(end + 1);
    while (*end == ',');
    end = expr_skip_spaces(end + (*end != '\0'));
    return *end == ',' || *end == ')' || *end == '\0';
}

static int parse_drop(struct builder *b, struct expr_word w, const char *open, struct observable *o)
{
    struct expr_parser *p = &b->parser;
    struct expr_value drop;
    parse_peek(p);
    const char *at = p->at;
    if (parse_nested(p, open, BIND_ALL, &drop))
        return -1;
    const struct expr_node x = p->graph->node[o->drop = drop.node.re];
    if (drop.node.im == NODE_NONE && !drop.is_condition && !node_varies(p->graph, o->drop) &&
        (x.op != NODE_CONSTANT || x.value >= 0))
        return inner_results_prepare_time(b, w, &o->drop);
    parse_fail(p, at, "the second argument of \"peak\", the drop, must be a non-negative number");
    return err_hint(p->err,
                    "write peak(x, 0.1) for the maxima that stand out by 0.1; a time window "
                    "goes outside, as in count(peak(x), t > 100)");
}

static int check_noise(struct builder *b, struct expr_word w, const struct observable *o)
{
    if (b->m->noise == NULL || b->m->noise->count == 0 || !node_is(&b->m->graph, o->drop, 0))
        return 0;
    parse_fail(&b->parser, w.at,
               "with white noise, \"peak\" needs a drop, because a noisy variable has infinitely "
               "many small maxima");
    return err_hint(b->parser.err,
                    "write peak(x, 0.5) for the maxima to which x rises, and from which it falls, "
                    "by at least 0.5");
}

int peaks_parse(struct builder *b, struct observable *o)
{
    struct expr_parser *p = &b->parser;
    const struct expr_word w = expr_word_at(p->at);
    const char *open = expr_skip_spaces(w.at + w.len);
    struct expr_value x;
    p->at = open + 1;
    if (parse_nested(p, open, BIND_ALL, &x) ||
        parse_require_real(p, w.at, &x, "the argument of peak"))
        return -1;
    if (x.is_condition || !node_varies(p->graph, x.node.re)) {
        parse_fail(p, w.at,
                   "the first argument of \"peak\" must be a quantity that varies in time");
        return err_hint(p->err, "write peak(x) for the maxima of x, or peak(-x) for its minima");
    }
    o->trigger = (struct trigger){.kind = TRIGGER_PEAK, .node = x.node.re};
    o->drop = node_constant(p->graph, 0);
    return (parse_accept(p, ',') && parse_drop(b, w, open, o)) || parse_close(p, open) ||
                   check_noise(b, w, o)
               ? -1
               : 0;
}

bool peaks_explain(struct builder *b, struct expr_word w)
{
    if (!expr_word_is(w, "peak") || *expr_skip_spaces(w.at + w.len) != '(' ||
        b->stage != STAGE_CONDITIONS)
        return false;
    err_hint(b->parser.err, "peak(x) serves only outputs, such as count(peak(x)); for an event at "
                            "each maximum of x, write the condition x' < 0");
    return true;
}
