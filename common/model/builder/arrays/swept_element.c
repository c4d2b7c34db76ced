/* The candidates form a binary tree of where(...), which each point evaluates as a whole. A long
 * list of numbers therefore becomes a table, with a constant piece around each integer. */
#include "common/model/builder/arrays/swept_element.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

/* With more candidates, a lookup in a table is much faster than their tree. */
constexpr size_t TREE_ELEMENTS = 64;
/* An array of formulas cannot become a table, and the size of its tree must be limited. */
constexpr size_t TREE_ELEMENTS_MAX = 65'536;
/* The values of a range may miss an integer by their rounding errors. */
constexpr double INTEGER_SLACK = 1e-9;

struct selection {
    struct builder *builder;
    const struct array *array;
    struct expr_word written;
    const struct swept_subscripts *subscripts;
    size_t size[ARRAY_RANK_MAX];     /* the number of candidates along each dimension */
    node_id rounded[ARRAY_RANK_MAX]; /* each subscript, as the nearest integer */
};

static int read_candidate(const struct selection *s, const size_t place[ARRAY_RANK_MAX],
                          struct node_pair *out)
{
    struct builder *b = s->builder;
    const double subscript[ARRAY_RANK_MAX] = {s->subscripts->constant[0] + (double)place[0],
                                              s->subscripts->constant[1] + (double)place[1]};
    struct expr_word name;
    struct expr_value x;
    if (subscripts_read_element(b, s->array, s->written, subscript, &name, &x) != 0)
        return -1;
    const struct symbol *symbol = name.len > 0 ? symbols_find(b, name) : NULL;
    *out = symbol == NULL ? x.node
           : symbol->kind == SYMBOL_DEFINITION
               ? b->definition[symbol->index].value.node
               : pair_real(node_variable(&b->m->graph, NODE_PARAMETER, symbol->index));
    if ((pair_uses(&b->m->graph, *out) & (USES_TIME | USES_STATE | USES_OBSERVABLE)) == 0)
        return 0;
    parse_fail(&b->parser, s->written.at,
               "the subscript of %s is swept, but the element %s is not a constant", s->array->name,
               name.at);
    return err_hint(b->parser.err,
                    "with an index k, write sum((k == m)*%s[k], k) for the element m",
                    s->array->name);
}

static struct node_pair choose_pair(struct expr_graph *g, node_id condition, struct node_pair yes,
                                    struct node_pair no)
{
    const node_id re = node_where(g, condition, yes.re, no.re);
    const node_id im = node_where(g, condition, pair_imaginary(g, yes), pair_imaginary(g, no));
    yes.type = pair_common_type(yes, no);
    return pair_with(g, yes, re, im);
}

/* Selects among the candidates from `first` on, of which there are size[d] along dimension d. */
static int build_tree(const struct selection *s, const size_t first[ARRAY_RANK_MAX],
                      const size_t size[ARRAY_RANK_MAX], struct node_pair *out)
{
    const unsigned d = size[0] > 1 ? 0 : 1;
    if (size[d] == 1)
        return read_candidate(s, first, out);
    size_t middle[] = {first[0], first[1]}, lower[] = {size[0], size[1]},
           upper[] = {size[0], size[1]};
    lower[d] /= 2;
    upper[d] -= lower[d];
    middle[d] += lower[d];
    struct node_pair below = {}, above = {};
    if (build_tree(s, first, lower, &below) != 0 || build_tree(s, middle, upper, &above) != 0)
        return -1;
    struct expr_graph *g = &s->builder->m->graph;
    const node_id border = node_constant(g, (double)middle[d] - 0.5);
    *out = choose_pair(g, node_at_least(g, s->rounded[d], border), above, below);
    return 0;
}

/* All swept elements of an array share its table. No table of a job has brackets in its name. */
static size_t find_table(struct model *m, const struct array *array)
{
    char name[ARRAY_NAME_MAX + 3];
    snprintf(name, sizeof name, "%s[]", array->name);
    for (size_t i = 0; i < m->table_count; i++)
        if (strcmp(m->table[i].name, name) == 0)
            return i;
    const size_t count = array_count_elements(&array->shape);
    double *border AUTO_FREE = mem_alloc(count + 1, sizeof *border);
    for (size_t i = 0; i <= count; i++)
        border[i] = (double)i - 0.5;
    model_add_table(m, &(struct model_table){.name = name,
                                             .pieces = count,
                                             .terms = 1,
                                             .breakpoint = border,
                                             .coefficient = array->numbers->value,
                                             .outside = TABLE_CONSTANT});
    return m->table_count - 1;
}

static node_id look_up(const struct selection *s)
{
    struct model *m = s->builder->m;
    struct expr_graph *g = &m->graph;
    node_id element = s->rounded[0];
    if (s->array->shape.rank > 1) {
        const node_id width = node_constant(g, (double)s->array->shape.size[1]);
        element = node_add(g, node_mul(g, width, element), s->rounded[1]);
    }
    return node_table(g, find_table(m, s->array), 0, element);
}

/* Returns 1 if a swept subscript is valid, and otherwise 0. */
static node_id check_subscript(const struct selection *s, unsigned d)
{
    struct expr_graph *g = &s->builder->m->graph;
    const node_id x = s->subscripts->node[d], half = node_constant(g, ((double)s->size[d] - 1) / 2);
    const node_id is_whole = node_at_least(g, node_constant(g, INTEGER_SLACK),
                                           node_call(g, NODE_ABS, node_sub(g, x, s->rounded[d])));
    const node_id is_within = node_at_least(g, node_constant(g, (double)s->size[d] / 2),
                                            node_call(g, NODE_ABS, node_sub(g, x, half)));
    return node_mul(g, is_whole, is_within);
}

static int select_candidate(const struct selection *s, struct node_pair *out)
{
    const struct number_array *numbers = s->array->numbers;
    const size_t count = s->size[0] * s->size[1];
    if (count > TREE_ELEMENTS && numbers != NULL && !numbers->is_sparse && !s->array->has_symbols) {
        *out = pair_real(look_up(s));
        return 0;
    }
    if (count <= TREE_ELEMENTS_MAX)
        return build_tree(s, (const size_t[]){0, 0}, s->size, out);
    parse_fail(
        &s->builder->parser, s->written.at,
        "%.*s would select among %zu formulas or entries of a sparse matrix; the limit is %zu",
        EXPR_SHOW(s->written), count, TREE_ELEMENTS_MAX);
    return err_hint(s->builder->parser.err, "give %s as a dense array of numbers", s->array->name);
}

int swept_element_select(struct builder *b, const struct array *array, struct expr_word written,
                         const struct swept_subscripts *subscripts, struct expr_value *out)
{
    struct expr_graph *g = &b->m->graph;
    struct selection s = {b, array, written, subscripts, .size = {1, 1}};
    node_id is_valid = node_constant(g, 1);
    for (unsigned d = 0; d < ARRAY_RANK_MAX; d++) {
        s.rounded[d] = node_constant(g, subscripts->constant[d]);
        if (subscripts->node[d] == NODE_NONE)
            continue;
        s.size[d] = array->shape.size[d];
        s.rounded[d] =
            node_call(g, NODE_FLOOR, node_add(g, subscripts->node[d], node_constant(g, 0.5)));
        is_valid = node_mul(g, is_valid, check_subscript(&s, d));
    }
    struct node_pair element = {};
    if (select_candidate(&s, &element) != 0)
        return -1;
    *out = value_of(choose_pair(g, is_valid, element, pair_real(node_constant(g, NAN))));
    return 0;
}
