/* See sections.h. */
#include "common/model/builder/sections.h"

#include "common/expr/node_map.h"
#include "common/model/builder/inner_results.h"
#include "common/model/builder/outputs.h"
#include "common/model/sample.h"
#include <math.h>

/* Each lane of each thread keeps this many entries, which then take 32 MB in all. */
static constexpr size_t DEPTH_MAX = 65536;

/* Returns an owned list of the observables in x that are whole sections of this length. It ends
 * with NODE_NONE. */
static node_id *list_sections(const struct model *m, struct node_pair x, size_t length)
{
    node_id *list = node_list_reachable(&m->graph, (node_id[]){x.re, x.im}, 2), *end = list;
    for (const node_id *n = list; *n != NODE_NONE; n++) {
        const struct observable *o = sample_observable(m, *n);
        if (o != NULL && o->kind == OBSERVE_SECTION && o->depth == 0 && o->length == length)
            *end++ = *n;
    }
    *end = NODE_NONE;
    return list;
}

bool sections_is_formula(const struct builder *b, struct node_pair x, size_t length)
{
    if (length == LENGTH_SERIES || (pair_uses(&b->m->graph, x) & USES_OBSERVABLE) == 0)
        return false;
    node_id *section AUTO_FREE = list_sections(b->m, x, length);
    return *section != NODE_NONE;
}

static int check_depth(struct builder *b, struct expr_word w, size_t depth)
{
    if (depth <= DEPTH_MAX)
        return 0;
    parse_fail(&b->parser, w.at, "a formula can use only the last %zu entries of a section",
               DEPTH_MAX);
    return err_hint(b->parser.err, "shorten the section, or store it and evaluate it afterwards");
}

/* ---- entries ---- */

bool sections_has_subscript(struct builder *b, const struct expr_value *x)
{
    return parse_peek(&b->parser) == '[' && sections_is_formula(b, x->node, b->length);
}

/* Finds how far from the end the entry is; the last one has the depth 1. */
static int parse_depth(struct builder *b, struct expr_word w, size_t length, size_t *depth)
{
    struct expr_parser *p = &b->parser;
    struct expr_value subscript;
    const char *open = p->at++;
    if (parse_nested(p, open, BIND_ALL, &subscript) || parse_close(p, open))
        return -1;
    const struct expr_node k = p->graph->node[subscript.node.re];
    if (subscript.node.im == NODE_NONE && k.op == NODE_CONSTANT && k.value == floor(k.value) &&
        k.value >= -(double)length && k.value < (double)length) {
        *depth = (size_t)(k.value < 0 ? -k.value : (double)length - k.value);
        return check_depth(b, w, *depth);
    }
    parse_fail(p, open, "the subscript of this section must be a constant integer from -%zu to %zu",
               length, length - 1);
    return err_hint(p->err, "write [0] for its first entry, or [-1] for its last");
}

int sections_parse_entry(struct builder *b, struct expr_word w, struct expr_value *x)
{
    struct model *m = b->m;
    const size_t length = b->length;
    size_t depth = 0;
    if (parse_depth(b, w, length, &depth))
        return -1;
    node_id *section AUTO_FREE = list_sections(m, x->node, length);
    struct node_map map = {0};
    for (const node_id *n = section; *n != NODE_NONE; n++) {
        struct observable entry = *sample_observable(m, *n);
        entry.depth = depth;
        entry.length = 1;
        node_map_add(&map, *n, model_add_observable(m, &entry));
    }
    node_id part[] = {x->node.re, x->node.im};
    node_map_apply(&map, &m->graph, part, 2);
    *x = value_of(pair_with(&m->graph, x->node, part[0], part[1]));
    b->length = 1;
    return 0;
}

/* ---- periods ---- */

/* With one argument, the name keeps the meaning that the job gives it. */
bool sections_is_repeats(struct builder *b, struct expr_word w)
{
    if (!expr_word_is(w, "repeats") || parse_peek(&b->parser) != '(')
        return false;
    return *expr_skip_argument(b->parser.at + 1) == ',' ||
           (symbols_find(b, w) == NULL && !outputs_have_name(b, w));
}

static int refuse_repeats(struct builder *b, const char *at, const char *fault)
{
    parse_fail(&b->parser, at, "%s", fault);
    return err_hint(b->parser.err, "write repeats(section(x, peak(x), 64), 1e-3) for the number of "
                                   "maxima after which x repeats itself within 1e-3");
}

static bool have_same_times(const struct observable *a, const struct observable *b)
{
    return a->trigger.kind == b->trigger.kind && a->trigger.node == b->trigger.node &&
           a->trigger.event == b->trigger.event &&
           a->trigger.includes_zero == b->trigger.includes_zero && a->drop == b->drop;
}

/* A formula of sections at the same times is the section *o of that formula. */
static int join_sections(struct builder *b, struct expr_word w, node_id formula, size_t length,
                         struct observable *o)
{
    node_id *section AUTO_FREE = list_sections(b->m, pair_real(formula), length);
    if (*section == NODE_NONE || length < 2)
        return refuse_repeats(
            b, w.at, "the first argument of \"repeats\" must be a section of at least 2 entries");
    *o = *sample_observable(b->m, *section);
    for (const node_id *n = section; *n != NODE_NONE; n++)
        if (!have_same_times(o, sample_observable(b->m, *n)))
            return refuse_repeats(b, w.at,
                                  "the sections within \"repeats\" must have the same trigger");
    struct node_map map = {0};
    for (const node_id *n = section; *n != NODE_NONE; n++)
        node_map_add(&map, *n, sample_observable(b->m, *n)->node);
    node_map_apply(&map, &b->m->graph, &formula, 1);
    o->node = formula;
    o->depth = length;
    o->length = 1;
    return check_depth(b, w, length) ? -1 : inner_results_prepare_signal(b, w, &o->node);
}

static int parse_distance(struct builder *b, const char *open, struct observable *o)
{
    struct expr_parser *p = &b->parser;
    struct expr_value distance;
    parse_peek(p);
    const char *at = p->at;
    if (parse_nested(p, open, BIND_ALL, &distance) || parse_close(p, open))
        return -1;
    const struct expr_node x = p->graph->node[o->distance = distance.node.re];
    if (distance.node.im == NODE_NONE &&
        (x.uses & (USES_TIME | USES_STATE | USES_OBSERVABLE)) == 0 &&
        (x.op != NODE_CONSTANT || x.value >= 0))
        return 0;
    parse_fail(p, at,
               "the second argument of \"repeats\", the distance, must be a non-negative number or "
               "a formula of parameters");
    return err_hint(p->err, "for a relative distance, divide the section, as in "
                            "repeats(section(x, peak(x), 64)/max(abs(x)), 1e-3)");
}

int sections_parse_repeats(struct builder *b, struct expr_word w, struct expr_value *out)
{
    struct expr_parser *p = &b->parser;
    struct expr_value x;
    struct observable o = observable_of(OBSERVE_SECTION);
    const char *open = p->at++;
    if (observables_check_reduction(b, w) || parse_nested(p, open, BIND_ALL, &x) ||
        parse_require_real(p, w.at, &x, "the argument of repeats") ||
        join_sections(b, w, x.node.re, b->length, &o))
        return -1;
    if (!parse_accept(p, ','))
        return refuse_repeats(b, w.at, "\"repeats\" takes 2 arguments: a section and a distance");
    if (parse_distance(b, open, &o))
        return -1;
    *out = value_real(model_add_observable(b->m, &o));
    b->length = 1;
    return 0;
}
