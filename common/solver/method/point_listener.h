#ifndef COMMON_SOLVER_METHOD_POINT_LISTENER_H
#define COMMON_SOLVER_METHOD_POINT_LISTENER_H

#include "common/solver/method/point_table.h"

/* Lets the owner of a point table use finished points while a method still solves the others.
 *
 * A method reports a point once nothing in its row of the table will change any more. Reporting is
 * optional. A method that passes its table to another one, and may revise the results afterwards,
 * must remove or replace the table's listener during that call. */

/* What a line of "carry" passes to its next point. The bytes are the same on all machines, but
 * their meaning depends on the job and on the revision of the solver. */
struct line_state {
    uint64_t row;  /* of the grid */
    size_t length; /* the number of points that precede the state */
    bool is_backward;
    const void *data;
    size_t bytes;
};

struct line_states {
    const struct line_state *line; /* borrowed */
    size_t count;
};

struct point_listener {
    void (*finish)(void *arg, size_t point);
    void *arg;
    struct line_states saved;   /* from the owner: lines may continue from these states */
    struct line_states current; /* from the method: the lines in progress, valid at each yield */
};

static inline void point_listener_report(const struct point_table *t, size_t point)
{
    if (t->listener != NULL && !t->underflow[point].needs_probe) /* a probe may revise the row */
        t->listener->finish(t->listener->arg, point);
}

#endif
