/* See summand.h. A second parser reads the operators of the term. It enters a built-in function
 * only if its arguments have both indices, and leaves every other name to the builder's parser. */
#include "common/model/builder/arrays/summand.h"

#include "common/base/arena.h"
#include "common/model/evaluator.h"
#include <math.h>
#include <string.h>

enum { TOKENS_MAX = 256, ROLE_MATRIX = ROLE_ROW | ROLE_COLUMN };

/* ---- pieces ---- */

static bool parse_piece(struct summand *s, struct expr_word text, size_t row, size_t column,
                        struct node_pair *out)
{
    struct builder *b = s->builder;
    const size_t tokens = b->parser.tokens;
    struct expr_value x;
    cancel_poll();
    b->arrays->values.of[s->row_index] = (int32_t)row;
    b->arrays->values.of[s->column_index] = (int32_t)column;
    b->parser.at = text.at;
    if (parse_nested(&b->parser, text.at, BIND_OPERAND, &x) != 0)
        return false;
    b->parser.tokens = tokens;
    b->arrays->sum_bytes += text.len;
    *out = x.node;
    return expr_skip_spaces(b->parser.at) == expr_skip_spaces(text.at + text.len) &&
           b->arrays->sum_bytes <= EXPANDED_TEXT_MAX;
}

static bool is_number(const struct expr_graph *g, struct node_pair z)
{
    return g->node[z.re].op == NODE_CONSTANT &&
           (z.im == NODE_NONE || g->node[z.im].op == NODE_CONSTANT);
}

/* Parses a piece for all values of its one index. `leaf` gets the type that covers them all. */
static bool list_values(struct summand *s, struct summand_piece *piece, unsigned char *role,
                        struct node_pair *leaf)
{
    const bool is_row = *role == ROLE_ROW, is_column = *role == ROLE_COLUMN;
    const size_t count = is_row ? s->rows : is_column ? s->columns : 1;
    piece->value = mem_alloc(count, sizeof *piece->value);
    bool has_imaginary = false;
    for (size_t i = 0; i < count; i++) {
        if (!parse_piece(s, piece->text, is_row ? i : 0, is_column ? i : 0, &piece->value[i]))
            return false;
        if (!is_number(&s->builder->m->graph, piece->value[i]))
            *role |= ROLE_SYMBOLIC;
        leaf->type = pair_common_type(*leaf, piece->value[i]);
        has_imaginary |= piece->value[i].im != NODE_NONE;
    }
    if (has_imaginary)
        leaf->im = node_variable(&s->graph, NODE_PARAMETER, s->graph.node[leaf->re].index + 1);
    return true;
}

/* A number takes part in the simplifications: exp(i*x) has no real exponent. */
static node_id copy_number(struct summand *s, node_id n)
{
    if (n == NODE_NONE)
        return n;
    const struct expr_node *x = &s->builder->m->graph.node[n];
    return node_rounded(&s->graph, x->value, x->rounding);
}

static bool add_piece(struct summand *s, struct expr_word text, unsigned char role,
                      struct node_pair *leaf)
{
    const size_t i = s->piece_count;
    if (i == SUMMAND_PIECES_MAX)
        return false;
    struct summand_piece *piece = &s->piece[s->piece_count++];
    piece->text = text;
    *leaf = pair_real(node_variable(&s->graph, NODE_PARAMETER, 2 * i));
    if (role != ROLE_MATRIX && !list_values(s, piece, &role, leaf))
        return false;
    s->role[2 * i] = s->role[2 * i + 1] = role;
    if (role == 0) {
        leaf->re = copy_number(s, piece->value->re);
        leaf->im = copy_number(s, piece->value->im);
    }
    return true;
}

/* ---- the term ---- */

static bool is_defined(struct builder *b, struct expr_word w)
{
    return arrays_find(b->arrays, w) != NULL || symbols_find(b, w) != NULL ||
           symbols_find_variable(b, w) != NULL;
}

/* A reduction over an index has that index as its last argument. */
static bool is_plain_call(struct summand *s, struct expr_parser *p, struct expr_word w)
{
    const char *end;
    enum expr_reduction_kind kind;
    if (parse_peek(p) != '(' || !parse_is_function(p, w) || is_defined(s->builder, w) ||
        parse_is_reduction(p, w, &kind))
        return false;
    const int last = sum_find_index(s->builder->arrays, p->at, &end);
    return last == INDEX_NONE || last == s->row_index || last == s->column_index;
}

static int parse_name(struct expr_parser *p, struct expr_word w, struct expr_value *out)
{
    struct summand *s = p->context;
    const struct expr_word text = {w.at, (size_t)(sum_skip_operand(w.at, w.at + w.len) - w.at)};
    const index_set indices = indices_find_free(s->builder->arrays, text);
    const unsigned role = (indices >> s->row_index & 1 ? ROLE_ROW : 0U) |
                          (indices >> s->column_index & 1 ? ROLE_COLUMN : 0U);
    if (role == ROLE_MATRIX && is_plain_call(s, p, w))
        return parse_function(p, w, out);
    s->builder->parser.depth = p->depth; /* the limit on nesting covers both parsers together */
    *out = value_real(NODE_NONE);
    if (!add_piece(s, text, (unsigned char)role, &out->node))
        return -1;
    p->at = text.at + text.len;
    return 0;
}

bool summand_parse(struct summand *s, struct expr_word term)
{
    const struct expr_dialect dialect = {
        .parse_name = parse_name, .depth_max = model_dialect.depth_max, .token_max = TOKENS_MAX};
    struct expr_parser p = s->builder->parser;
    struct expr_value x;
    p.dialect = &dialect;
    p.graph = &s->graph;
    p.context = s;
    p.at = term.at;
    p.tokens = 0;
    p.is_lenient = false;
    if (parse_nested(&p, term.at, BIND_ALL, &x) != 0) {
        s->builder->parser.is_too_deep |= p.is_too_deep;
        return false;
    }
    s->root = x.node;
    return parse_peek(&p) == ',';
}

void summand_fini(struct summand *s)
{
    for (size_t i = 0; i < s->piece_count; i++)
        mem_free(s->piece[i].value);
    expr_graph_fini(&s->graph);
}

/* ---- values ---- */

static node_id find_part(const struct summand *s, size_t leaf, size_t row, size_t column)
{
    const unsigned role = s->role[leaf];
    const struct node_pair z = s->piece[leaf / 2].value[role & ROLE_ROW      ? row
                                                        : role & ROLE_COLUMN ? column
                                                                             : 0];
    return leaf % 2 == 0 ? z.re : pair_imaginary(&s->builder->m->graph, z);
}

node_id summand_find_node(const struct summand *s, node_id node, size_t value)
{
    node_id *image AUTO_FREE = mem_alloc(s->graph.count, sizeof *image);
    bool *is_used AUTO_FREE = node_reachable(&s->graph, &node, 1);
    for (size_t n = 0; n < s->graph.count; n++) {
        const struct expr_node *x = &s->graph.node[n];
        const bool is_leaf = is_used[n] && x->op == NODE_PARAMETER;
        image[n] = is_leaf ? find_part(s, x->index, value, value) : NODE_NONE;
    }
    node_transfer(&s->builder->m->graph, &s->graph, &node, 1, image, &node);
    return node;
}

/* Returns the real listed array that a piece is with nothing but the two indices as its subscripts,
 * or NULL. *dimension is that of the row. */
static const struct array *find_listed(const struct summand *s, struct expr_word text,
                                       unsigned *dimension)
{
    const struct pattern p = pattern_read(s->builder->arrays, expr_word_at(text.at));
    const struct array *array = arrays_find(s->builder->arrays, p.name);
    *dimension = p.subscript[0].index != s->row_index;
    const bool is_listed = array != NULL && array->numbers != NULL &&
                           array->numbers->imaginary == NULL && !array->has_symbols;
    return is_listed && p.rank == 2 && p.subscript[*dimension].index == s->row_index &&
                   p.subscript[1 - *dimension].index == s->column_index
               ? array
               : NULL;
}

static void copy_line(const struct array *array, unsigned dimension, size_t line, size_t count,
                      double *out)
{
    const size_t width = array->shape.size[1];
    if (!array->numbers->is_sparse) {
        for (size_t k = 0; k < count; k++)
            out[k] = array->numbers->value[dimension == 0 ? line * width + k : k * width + line];
        return;
    }
    memset(out, 0, count * sizeof *out);
    for (const struct sparse_entry *e = sparse_seek(&array->sparse, dimension, line, 0);
         e->line == line && e->position < count; e++)
        out[e->position] = e->value;
}

/* Of a listed array only the last element is parsed, which checks the range of the subscripts. */
static bool read_matrix_piece(struct summand *s, struct expr_word text, size_t row, double *out)
{
    const struct expr_graph *g = &s->builder->m->graph;
    unsigned dimension;
    const struct array *array = find_listed(s, text, &dimension);
    for (size_t k = array != NULL ? s->columns - 1 : 0; k < s->columns; k++) {
        struct node_pair z;
        if (!parse_piece(s, text, row, k, &z) || z.im != NODE_NONE || !is_number(g, z))
            return false;
        out[k] = g->node[z.re].value;
    }
    if (array != NULL)
        copy_line(array, dimension, row, s->columns, out);
    return true;
}

static bool read_leaf(struct summand *s, size_t leaf, size_t row, double *out)
{
    if (s->role[leaf] == ROLE_MATRIX)
        return read_matrix_piece(s, s->piece[leaf / 2].text, row, out);
    for (size_t k = 0; k < s->columns; k++) {
        const node_id number = find_part(s, leaf, row, k);
        out[k] = s->builder->m->graph.node[number].value;
    }
    return true;
}

bool summand_evaluate_row(struct summand *s, node_id node, size_t row, double *entry)
{
    const uint64_t leaves = node_find_variables(&s->graph, &node, 1, NODE_PARAMETER);
    struct variable_values leaf[2 * SUMMAND_PIECES_MAX];
    double *number AUTO_FREE =
        mem_resize(NULL, 2 * s->piece_count * s->columns + 1, sizeof *number);
    const double *coefficient = NULL;
    bool is_valid = true;
    for (size_t i = 0; is_valid && i < 2 * s->piece_count; i++) {
        leaf[i] = (struct variable_values){number + i * s->columns, NULL, 1};
        if ((leaves >> i & 1) == 0)
            continue;
        is_valid = read_leaf(s, i, row, number + i * s->columns);
        if (s->role[i] == ROLE_MATRIX && s->piece[i / 2].text.at == s->coefficient)
            coefficient = leaf[i].value;
    }
    struct evaluator *e = evaluator_create_for_graph(&s->graph, &node, 1);
    if (is_valid)
        evaluator_run(e, &(struct evaluator_inputs){.parameter = leaf}, s->columns, &entry, NULL);
    for (size_t k = 0; is_valid && k < s->columns; k++) {
        entry[k] = coefficient != NULL && coefficient[k] == 0 ? 0 : entry[k];
        is_valid = isfinite(entry[k]);
    }
    evaluator_destroy(e);
    return is_valid;
}
