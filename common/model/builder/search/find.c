/* See stages.h: the keys "find" and "such_that". */
#include "common/model/builder/inner_results.h"
#include "common/model/builder/search/stages.h"

#include "common/model/sample.h"
#include <string.h>

/* ---- comparisons ---- */

/* Returns the first comparison operator outside all brackets, or NULL. */
static const char *locate_relation(const char *at)
{
    for (int depth = 0; *at != '\0'; at++) {
        depth += (*at == '(' || *at == '[') - (*at == ')' || *at == ']');
        if (depth == 0 && parse_is_relation(at))
            return at;
    }
    return NULL;
}

bool find_has_relation(const char *text)
{
    return locate_relation(text) != NULL;
}

/* Reads the part [from, to) of a text. Spaces replace what precedes it, to keep the columns. */
static int read_side(struct builder *b, const struct model_text *text, const char *from,
                     const char *to, node_id *out)
{
    char *part AUTO_FREE = mem_strndup(text->text, (size_t)(to - text->text));
    const struct model_text side = {.text = memset(part, ' ', (size_t)(from - text->text))};
    const int status = build_read_real(b, &side, "each side of a comparison", 0, out);
    b->faulty = b->faulty == &side ? text : b->faulty;
    if (status != 0 || b->stage != STAGE_OUTPUTS || b->length == 1)
        return status;
    if (b->length == LENGTH_SERIES && stages_seek_equilibrium(b)) {
        *out = sample_at(b->m, *out, b->m->times.from);
        return 0;
    }
    return stages_refuse(b, text,
                         "each side of a condition must be a single number, not a series; use a "
                         "value or a reduction, as in x(10) or max(x)");
}

int find_read_comparison(struct builder *b, const struct model_text *text, node_id *margin,
                         enum find_relation *relation)
{
    const char *symbol = locate_relation(text->text);
    struct expr_parser rest = {.text = text->text, .at = symbol};
    const enum expr_relation r = symbol != NULL ? parse_relation(&rest) : RELATION_NONE;
    node_id left, right;
    if (r == RELATION_NONE || r == RELATION_UNEQUAL || find_has_relation(rest.at))
        return stages_refuse(b, text,
                             "this condition must be a single equation or inequality; write two "
                             "expressions with one of =, <, <=, > and >= between them");
    if (read_side(b, text, text->text, symbol, &left) != 0 ||
        read_side(b, text, rest.at, rest.at + strlen(rest.at), &right) != 0)
        return -1;
    const bool is_less = r == RELATION_LESS || r == RELATION_LESS_EQUAL;
    const bool is_strict = r == RELATION_LESS || r == RELATION_GREATER;
    *margin = node_sub(&b->m->graph, is_less ? right : left, is_less ? left : right);
    *relation = r == RELATION_EQUAL ? FIND_ZERO : is_strict ? FIND_POSITIVE : FIND_NONNEGATIVE;
    return 0;
}

/* ---- unknowns ---- */

static int read_guess(struct builder *b, const struct model_text *text, node_id *out)
{
    if (stages_read_constant(b, text, "a value in \"find\"", out) != 0)
        return -1;
    if (!stages_use_parameters(b->m, out, 1, b->search->search->at.unknown, b->d->parameter_count))
        return 0;
    return stages_refuse(b, text,
                         "a guess or a range must not depend on an unknown; write a number, or an "
                         "expression in the parameters");
}

static int read_range(struct builder *b)
{
    const struct search_text *text = b->d->search;
    struct search_layout *at = &b->search->search->at;
    struct expr_graph *g = &b->m->graph;
    node_id from, to;
    if (read_guess(b, &text->guess[0], &from) != 0 || read_guess(b, &text->range_end, &to) != 0)
        return -1;
    at->range = stages_add_parameter(b, "from", 0);
    stages_set_first_value(b, at->range, from);
    stages_set_first_value(b, stages_add_parameter(b, "to", 0), to);
    stages_set_first_value(b, at->unknown, node_is(g, to, 0) ? from : to);
    const node_id width = node_call(g, NODE_ABS, node_sub(g, to, from));
    if (!text->find.is_logarithmic)
        return stages_require(b, &text->range_end, width,
                              "the range in \"find\" is empty; give two different, finite ends");
    return stages_require(b, &text->range_end, node_mul(g, width, node_mul(g, from, to)),
                          "the logarithmic range in \"find\" is empty or contains 0; give two "
                          "different ends of the same sign");
}

int find_read_unknowns(struct builder *b)
{
    const struct search_text *text = b->d->search;
    if (text->find.scan_count > 0)
        return read_range(b);
    for (size_t j = 0; j < text->find.count; j++) {
        node_id guess;
        if (read_guess(b, &text->guess[j], &guess) != 0)
            return -1;
        stages_set_first_value(b, b->search->search->at.unknown + j, guess);
    }
    return 0;
}

/* ---- conditions ---- */

static int suggest_range(struct builder *b)
{
    return err_hint(b->parser.err,
                    "give a range for a single unknown, as in \"find\": {\"%s\": {\"from\": 0, "
                    "\"to\": 1}}",
                    b->d->search->guess[0].name);
}

static int read_condition(struct builder *b, const struct model_text *text, node_id *margin)
{
    struct model_search *s = b->search->search;
    if (find_read_comparison(b, text, margin, &s->find.relation) != 0 || b->must_repeat ||
        inner_results_check_depth(b) != 0)
        return -1;
    if (b->d->search->is_steady && variational_is_used(&b->variational))
        return stages_refuse(b, text,
                             "a condition cannot use diff in a job with \"steady\"; sweep the "
                             "parameter, and compare neighbouring grid points");
    if (s->find.scan_count > 0)
        return 0;
    if (s->find.relation != FIND_ZERO)
        build_fail(b, text, "an inequality cannot be solved from a guess");
    else if (s->steady.uses_spectrum && stages_use_parameters(b->m, margin, 1, s->at.mu, SIZE_MAX))
        build_fail(b, text, "a condition on the stability cannot be solved from a guess");
    else
        return 0;
    return suggest_range(b);
}

int find_read_conditions(struct builder *b)
{
    for (size_t i = 0; i < b->search->search->find.count; i++)
        if (read_condition(b, &b->d->search->conditions.list[i], &b->search->condition[i]) != 0)
            return -1;
    return 0;
}

int find_differentiate(struct builder *b, struct variational *v, size_t index, node_id margin,
                       node_id *row)
{
    const struct model_search *s = b->search->search;
    for (size_t j = 0; j < search_count_unknowns(s); j++) {
        const node_id unknown =
            node_variable(&v->model->graph, NODE_PARAMETER, search_locate_unknown(s, j));
        if (variational_differentiate(v, margin, unknown, &row[j], b->parser.err)) {
            stages_refuse_derivative(b, &b->d->search->conditions.list[index], v,
                                     "a search from a guess");
            return suggest_range(b);
        }
    }
    return 0;
}

int find_add_stage(struct builder *b)
{
    const struct search_builder *s = b->search;
    const size_t n = search_count_guesses(s->search);
    node_id jacobian[FIND_UNKNOWNS_MAX * FIND_UNKNOWNS_MAX] = {0};
    for (size_t i = 0; i < n; i++)
        if (find_differentiate(b, &b->variational, i, s->condition[i], &jacobian[i * n]) != 0)
            return -1;
    struct model *m = stages_add(b, SEARCH_CONDITIONS);
    for (size_t i = 0; i < s->search->find.count; i++)
        model_add_output(m, "such_that", s->condition[i], 1);
    for (size_t k = 0; k < n * n; k++)
        model_add_output(m, "Jacobian", jacobian[k], 1);
    return 0;
}
