#ifndef COMMON_SOLVER_TAYLOR_PROGRAM_TABLE_ARGUMENT_H
#define COMMON_SOLVER_TAYLOR_PROGRAM_TABLE_ARGUMENT_H

#include "common/solver/taylor/program/program.h"

/* The argument of a table node is affine in t up to a time, its *limit*. These limits follow the
 * slopes and the offsets among the point nodes. The limit is infinite, unless the argument is
 * only piecewise affine. All three nodes are then 0, and each lane writes those of its piece. */

/* Relative to the time, a limit and a knot at the same instant may be computed so far apart. */
constexpr double TABLE_TIME_ROUNDING = 0x1p-51;

static inline size_t point_table_limit(const struct system *s, size_t table_node)
{
    return point_table_slope(s, s->table_node_count) + table_node;
}

static inline bool table_argument_has_pieces(const struct system *s, size_t table_node)
{
    return node_is(&s->model->graph, s->point_node[point_table_limit(s, table_node)], 0);
}

#endif
