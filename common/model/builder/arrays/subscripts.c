/* See arrays.h. An index is a constant, so the graph folds a subscript into a number. */
#include "common/model/builder/arrays/arrays.h"

#include "common/model/builder/arrays/swept_element.h"
#include <math.h>
#include <stdio.h>

void subscripts_bind(struct builder *b, const struct model_text *text)
{
    struct arrays_builder *a = b->arrays;
    if (a == NULL)
        return;
    const struct instance *instance = text->instance;
    if (instance == NULL || a->text == NULL || a->text->instance->source != instance->source)
        buf_clear(&a->sums);
    a->text = instance != NULL ? text : NULL;
    a->values = instance != NULL ? instance->values : indices_without_values();
    a->sum_depth = 0;
    a->exhaustive = 0;
    for (size_t i = 0; i < a->index_count; i++)
        a->exhaustive |= a->values.of[i] != INDEX_NONE ? 1U << i : 0;
    b->parser.skips_unselected = a->exhaustive != 0;
}

static int refuse_rank(struct builder *b, const struct array *array)
{
    const bool is_vector = array->shape.rank == 1;
    build_fail(b, b->faulty, "the array %s needs %s here", array->name,
               is_vector ? "one subscript" : "two subscripts");
    return err_hint(b->parser.err, "write %s[%s]%s", array->name, is_vector ? "j" : "j,k",
                    array->kind == ARRAY_VARIABLE ? ", followed by any primes or a time" : "");
}

int subscripts_check(struct builder *b, const struct array *array, struct expr_word written,
                     unsigned rank, const double *subscript)
{
    if (rank != array->shape.rank)
        return refuse_rank(b, array);
    for (unsigned d = 0; d < rank; d++) {
        const bool is_unbounded = array->numbers != NULL && array->numbers->is_unbounded;
        const size_t size = is_unbounded ? ARRAY_ELEMENTS_MAX : array->shape.size[d];
        const char *part = rank == 1 ? "element" : d == 0 ? "row" : "column";
        if (subscript[d] != floor(subscript[d])) {
            build_fail(b, b->faulty, "%.*s has the subscript %.17g, which is not an integer",
                       EXPR_SHOW(written), subscript[d]);
            return err_hint(b->parser.err, "round it, as in floor(N/2)");
        }
        if (subscript[d] >= 0 && subscript[d] < (double)size)
            continue;
        build_fail(b, b->faulty, "%.*s is %s%s %.15g, but %s has the %ss 0 to %zu",
                   EXPR_SHOW(written), rank > 1 ? "in " : "", part, subscript[d], array->name, part,
                   array->shape.size[d] - 1);
        if (array->declaration == NULL)
            return err_hint(b->parser.err,
                            "subscripts start at 0; check the size in \"index\", and that "
                            "\"points\" has every element of %s",
                            array->name);
        if (array->numbers != NULL && d == 1 && size <= 3 && array->shape.size[0] >= size)
            return err_hint(b->parser.err,
                            "check the size in \"index\"; if %s is a list of edges, write it as "
                            "{\"edges\": \"FILE\"}, or with \"rows\", \"columns\" and \"values\"",
                            array->name);
        if (array->numbers != NULL)
            return err_hint(b->parser.err, "subscripts start at 0; check the size in \"index\", "
                                           "and that the array is complete");
        return err_hint(b->parser.err,
                        "subscripts start at 0 and do not wrap; write x[(j - 1) %% N] for a ring, "
                        "or where(j > 0, x[j - 1], 0) for a fixed end");
    }
    return 0;
}

struct expr_word subscripts_name(struct arrays_builder *a, const struct array *array,
                                 size_t element)
{
    const struct array_shape *s = &array->shape;
    char *name = a->element_name;
    const int length = s->rank == 1
                           ? snprintf(name, ELEMENT_NAME_BYTES, "%s[%zu]", array->name, element)
                           : snprintf(name, ELEMENT_NAME_BYTES, "%s[%zu,%zu]", array->name,
                                      element / s->size[1], element % s->size[1]);
    return (struct expr_word){name, (size_t)length};
}

static void extend_reach(const struct arrays_builder *a, struct expr_word subscript, double value,
                         struct reach *reach)
{
    const struct expr_word first = expr_word_at(subscript.at);
    const int index = indices_find(a, first);
    if (index != INDEX_NONE &&
        expr_skip_spaces(first.at + first.len) == subscript.at + subscript.len)
        reach->index = a->index_size[index] > reach->index ? a->index_size[index] : reach->index;
    else if (reach->index == SIZE_MAX || indices_find_free(a, subscript) != 0)
        reach->index = SIZE_MAX;
    else if (value >= (double)reach->constant && value < ARRAY_ELEMENTS_MAX)
        reach->constant = (size_t)value + 1;
}

/* Only a caller that provides `swept` accepts a subscript that depends on parameters. */
static int parse_subscript(struct builder *b, const char *open, double *value, node_id *swept,
                           struct reach *reach)
{
    struct expr_parser *p = &b->parser;
    struct expr_value x;
    parse_peek(p);
    const char *start = p->at;
    if (parse_nested(p, open, BIND_ALL, &x) != 0)
        return -1;
    const struct expr_node *n = &p->graph->node[x.node.re];
    if (swept != NULL && x.node.im == NODE_NONE && n->op != NODE_CONSTANT &&
        (n->uses & (USES_TIME | USES_STATE | USES_OBSERVABLE)) == 0) {
        *swept = x.node.re;
        reach->index = SIZE_MAX;
        return 0;
    }
    if (x.node.im != NODE_NONE || n->op != NODE_CONSTANT) {
        parse_fail(p, start, "a subscript must be a constant integer%s",
                   swept != NULL ? ", or depend only on parameters" : "");
        return err_hint(p->err, "use names from \"index\" and constants; to sweep the choice of an "
                                "element, write sum((k == m)*x[k], k)");
    }
    *value = p->graph->node[x.node.re].value;
    extend_reach(b->arrays, (struct expr_word){start, (size_t)(p->at - start)}, *value, reach);
    return 0;
}

static int parse_brackets(struct builder *b, struct array *array, struct expr_word *w,
                          double subscript[ARRAY_RANK_MAX], node_id *swept)
{
    struct expr_parser *p = &b->parser;
    const char *open = p->at++;
    unsigned rank = 0;
    do {
        if (rank == ARRAY_RANK_MAX) {
            refuse_rank(b, array);
            return build_place(b, w->at);
        }
        if (parse_subscript(b, open, &subscript[rank], swept != NULL ? swept + rank : NULL,
                            &array->reach[rank]) != 0)
            return -1;
        rank++;
    } while (parse_accept(p, ','));
    if (parse_close(p, open) != 0)
        return -1;
    w->len = (size_t)(p->at - w->at);
    return subscripts_check(b, array, *w, rank, subscript) != 0 ? build_place(b, w->at) : 0;
}

/* An array without subscripts has those of the element that is being defined. */
static int imply_subscripts(struct builder *b, struct array *array, struct expr_word w,
                            double subscript[ARRAY_RANK_MAX])
{
    const struct arrays_builder *a = b->arrays;
    const struct array *whole = a->text != NULL ? a->text->instance->whole : NULL;
    const char *next = b->parser.at;
    expr_take_primes(&next);
    if (whole == NULL || a->sum_depth > 0 || *expr_skip_spaces(next) == '[') {
        refuse_rank(b, array);
        return build_place(b, w.at);
    }
    if (!array_has_same_sizes(&array->shape, &whole->shape)) {
        parse_fail(&b->parser, w.at, "%s and %s differ in shape: they have %zu and %zu elements",
                   array->name, whole->name, array_count_elements(&array->shape),
                   array_count_elements(&whole->shape));
        return err_hint(b->parser.err, "give them the same shape, or write their subscripts");
    }
    for (unsigned d = 0; d < whole->shape.rank; d++) {
        subscript[d] = (double)array_find_subscript(&whole->shape, a->text->instance->element, d);
        if (whole->kind == ARRAY_VARIABLE)
            array->reach[d].constant = whole->shape.size[d];
    }
    return 0;
}

static int check_symbol(struct builder *b, const struct symbol *s, struct expr_word w,
                        struct expr_word name)
{
    if (s == NULL) {
        parse_fail(&b->parser, w.at, "the element %s has no value", name.at);
        return err_hint(b->parser.err, "define it in \"let\", or add its column to \"points\"");
    }
    if (s->kind != SYMBOL_DEFINITION || b->definition[s->index].value.node.re != NODE_NONE)
        return 0;
    parse_fail(&b->parser, w.at, "the element %s is used before it is defined", name.at);
    return err_hint(b->parser.err, "an element may depend only on earlier elements of its array");
}

static struct expr_value read_sparse(struct expr_graph *g, const struct array *array, size_t row,
                                     size_t column)
{
    const struct sparse_entry entry = sparse_get(&array->sparse, row, column);
    struct node_pair z = pair_real(node_constant(g, entry.value));
    if (array->numbers->imaginary == NULL)
        return value_of(z);
    z.type = PAIR_COMPLEX;
    return value_of(pair_with(g, z, z.re, node_constant(g, entry.imaginary)));
}

static int read_subscripts(struct builder *b, struct array *array, struct expr_word *w,
                           double subscript[ARRAY_RANK_MAX], node_id *swept)
{
    return parse_peek(&b->parser) == '[' ? parse_brackets(b, array, w, subscript, swept)
                                         : imply_subscripts(b, array, *w, subscript);
}

static size_t locate_element(const struct array *array, const double subscript[ARRAY_RANK_MAX])
{
    const size_t row = (size_t)subscript[0], column = (size_t)subscript[1];
    return array->shape.rank > 1 ? row * array->shape.size[1] + column : row;
}

int subscripts_parse_element(struct builder *b, struct array *array, struct expr_word *w,
                             size_t *element)
{
    double subscript[ARRAY_RANK_MAX] = {0};
    if (read_subscripts(b, array, w, subscript, NULL))
        return -1;
    *element = locate_element(array, subscript);
    return 0;
}

int subscripts_read_element(struct builder *b, const struct array *array, struct expr_word written,
                            const double subscript[ARRAY_RANK_MAX], struct expr_word *name,
                            struct expr_value *out)
{
    const size_t row = (size_t)subscript[0], column = (size_t)subscript[1];
    const size_t element = locate_element(array, subscript);
    if (array->numbers == NULL || array->has_symbols) {
        *name = subscripts_name(b->arrays, array, element);
        if (array->kind != ARRAY_VALUES)
            return 0;
        const struct symbol *s = symbols_find(b, *name);
        if (s != NULL || array->numbers == NULL)
            return check_symbol(b, s, written, *name);
    }
    *out = array->numbers->is_sparse
               ? read_sparse(b->parser.graph, array, row, column)
               : value_real(node_constant(b->parser.graph, array->numbers->value[element]));
    name->len = 0;
    return 0;
}

int subscripts_parse(struct builder *b, struct expr_word *w, struct expr_word *name,
                     struct expr_value *out)
{
    struct array *array = arrays_find(b->arrays, *w);
    struct swept_subscripts s = {.node = {NODE_NONE, NODE_NONE}};
    *name = *w;
    if (array == NULL)
        return 0;
    if (read_subscripts(b, array, w, s.constant, array->kind == ARRAY_VALUES ? s.node : NULL))
        return -1;
    if (s.node[0] == NODE_NONE && s.node[1] == NODE_NONE)
        return subscripts_read_element(b, array, *w, s.constant, name, out);
    name->len = 0;
    return swept_element_select(b, array, *w, &s, out);
}

int subscripts_check_time(struct builder *b, struct expr_word w)
{
    struct expr_parser *p = &b->parser;
    if (*p->at != '[' ||
        indices_find(b->arrays, expr_word_at(expr_skip_spaces(p->at + 1))) == INDEX_NONE)
        return 0;
    parse_fail(p, w.at, "%.*s is not an array, so it takes no subscript", EXPR_SHOW(w));
    return err_hint(p->err,
                    "declare it with subscripts, or give it a list in \"let\"; for a value at a "
                    "time, write %.*s(...)",
                    EXPR_SHOW(w));
}

int subscripts_parse_index(struct builder *b, struct expr_word w, struct expr_value *out)
{
    const int32_t value = b->arrays->values.of[indices_find(b->arrays, w)];
    *out = value_real(node_constant(b->parser.graph, value));
    if (value != INDEX_NONE)
        return 0;
    parse_fail(&b->parser, w.at, "the index %.*s has no value here", EXPR_SHOW(w));
    return err_hint(b->parser.err,
                    "write sum(..., %.*s), or add [%.*s] to the name that is defined", EXPR_SHOW(w),
                    EXPR_SHOW(w));
}
