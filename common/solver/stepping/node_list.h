#ifndef COMMON_SOLVER_STEPPING_NODE_LIST_H
#define COMMON_SOLVER_STEPPING_NODE_LIST_H

#include "common/base/buf.h"
#include "common/expr/graph.h"

/* A growing list of nodes, which owns its array. A list of zeros is empty. */
struct node_list {
    node_id *node;
    size_t count;
};

static inline void node_list_add(struct node_list *list, node_id n)
{
    if ((list->count & (list->count - 1)) == 0) /* the capacity is a power of 2 */
        list->node = mem_resize(list->node, 2 * list->count + 1, sizeof *list->node);
    list->node[list->count++] = n;
}

static inline void node_list_append(struct node_list *list, const node_id *node, size_t count)
{
    for (size_t i = 0; i < count; i++)
        node_list_add(list, node[i]);
}

/* Returns the place of a node, or the count if the list lacks it. */
static inline size_t node_list_find(const struct node_list *list, node_id n)
{
    size_t i = 0;
    while (i < list->count && list->node[i] != n)
        i++;
    return i;
}

/* Returns the place of a node, which is added unless the list has it. */
static inline size_t node_list_include(struct node_list *list, node_id n)
{
    const size_t place = node_list_find(list, n);
    if (place == list->count)
        node_list_add(list, n);
    return place;
}

/* Returns an owned list of the roots and all their subexpressions, with operands first. */
static inline struct node_list node_list_expand(const struct expr_graph *g, const node_id *roots,
                                                size_t count)
{
    struct node_list list = {0};
    FOR_REACHABLE (n, g, roots, count)
        node_list_add(&list, n);
    return list;
}

#endif
