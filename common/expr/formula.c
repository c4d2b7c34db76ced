#include "common/expr/formula.h"

#include "common/base/buf.h"
#include <assert.h>
#include <string.h>

static struct expr_node constants[] = {
    {.op = NODE_CONSTANT, .a = NODE_NONE, .b = NODE_NONE, .c = NODE_NONE, .value = 0},
    {.op = NODE_CONSTANT, .a = NODE_NONE, .b = NODE_NONE, .c = NODE_NONE, .value = 1},
};
const struct formula formula_zero = {.node = &constants[0], .node_count = 1};
const struct formula formula_one = {.node = &constants[1], .node_count = 1};

static node_id *create_empty_image(size_t count)
{
    node_id *image = mem_alloc(count + 1, sizeof *image);
    memset(image, 0xff, count * sizeof *image);
    return image;
}

struct formula *formula_take_graph(struct expr_graph *g, node_id root)
{
    struct formula *f = mem_alloc(1, sizeof *f);
    *f = (struct formula){.node = mem_resize(g->node, g->count + 1, sizeof *g->node),
                          .node_count = g->count,
                          .root = root};
    g->node = NULL;
    expr_graph_fini(g);
    return f;
}

struct formula *formula_create(const struct expr_graph *g, node_id root)
{
    struct expr_graph own = {.is_literal = true};
    node_id *image = create_empty_image(g->count);
    node_transfer(&own, g, &root, 1, image, &root);
    mem_free(image);
    return formula_take_graph(&own, root);
}

struct formula *formula_of_variable(size_t variable)
{
    struct expr_graph g = {0};
    node_id root = node_variable(&g, NODE_PARAMETER, variable);
    return formula_take_graph(&g, root);
}

struct formula *formula_copy(const struct formula *f)
{
    assert(f->term_count == 0);
    return formula_create(&(struct expr_graph){.node = f->node, .count = f->node_count}, f->root);
}

struct formula *formula_of_solution(size_t solution, double time)
{
    struct expr_graph g = {0};
    node_id argument = time != EXPR_EACH_TIME ? node_constant(&g, time) : NODE_NONE;
    node_id root = node_variable(&g, NODE_OBSERVABLE, 0);
    struct formula *f = formula_take_graph(&g, root);
    f->term = mem_alloc(1, sizeof *f->term);
    f->term[f->term_count++] =
        (struct formula_term){.kind = FORMULA_SOLUTION, .argument = argument, .solution = solution};
    return f;
}

static void *copy_array(const void *array, size_t count, size_t size)
{
    return count > 0 ? memcpy(mem_alloc(count, size), array, count * size) : NULL;
}

struct formula *formula_exchange(const struct formula *f, size_t first, size_t second)
{
    if (f == NULL)
        return NULL;
    struct formula *copy = copy_array(f, 1, sizeof *f);
    copy->node = copy_array(f->node, f->node_count, sizeof *f->node);
    copy->term = copy_array(f->term, f->term_count, sizeof *f->term);
    copy->place = copy_array(f->place, f->place_count, sizeof *f->place);
    for (size_t i = 0; i < f->place_count; i++)
        if (f->place[i].context != NULL)
            copy->place[i].context = mem_strdup(f->place[i].context);
    for (struct expr_node *n = copy->node; n < copy->node + f->node_count; n++)
        if (n->op == NODE_PARAMETER && (n->index == first || n->index == second))
            n->index = (uint32_t)(first + second - n->index);
    return copy;
}

void formula_destroy(struct formula *f)
{
    if (f == NULL)
        return;
    for (size_t i = 0; i < f->place_count; i++)
        mem_free(f->place[i].context);
    mem_free(f->place);
    mem_free(f->term);
    mem_free(f->node);
    mem_free(f);
}

node_id formula_insert(struct expr_graph *g, const struct formula *f)
{
    const struct expr_graph view = {.node = f->node, .count = f->node_count};
    node_id *image = create_empty_image(f->node_count), root;
    assert(f->term_count == 0);
    node_transfer(g, &view, &f->root, 1, image, &root);
    mem_free(image);
    return root;
}

void formula_rename(struct formula *f, size_t from, size_t to)
{
    for (size_t n = 0; f != NULL && n < f->node_count; n++)
        if (f->node[n].op == NODE_PARAMETER && f->node[n].index == from)
            f->node[n].index = (uint32_t)to;
}

bool formula_uses(const struct formula *f, size_t variable)
{
    for (size_t n = 0; f != NULL && n < f->node_count; n++)
        if (f->node[n].op == NODE_PARAMETER && f->node[n].index == variable)
            return true;
    return false;
}
