#ifndef COMMON_EXPR_NODE_MAP_H
#define COMMON_EXPR_NODE_MAP_H

#include "common/base/buf.h"
#include "common/expr/graph.h"

/* Collects the pairs of nodes for one node_substitute. A map of zeros is empty. */
struct node_map {
    struct buf from, to; /* of node_id */
};

/* Does nothing if `to` is NODE_NONE. */
static inline void node_map_add(struct node_map *map, node_id from, node_id to)
{
    buf_add(&map->from, &from, to != NODE_NONE ? sizeof from : 0);
    buf_add(&map->to, &to, to != NODE_NONE ? sizeof to : 0);
}

/* Replaces the nodes in the roots, and empties the map. */
static inline void node_map_apply(struct node_map *map, struct expr_graph *g, node_id *roots,
                                  size_t count)
{
    if (map->from.len > 0)
        node_substitute(g, roots, count, (const void *)map->from.data, (const void *)map->to.data,
                        map->from.len / sizeof *roots, roots);
    buf_fini(&map->from);
    buf_fini(&map->to);
}

#endif
