#ifndef COMMON_SOLVER_MAJORANT_CENTRE_H
#define COMMON_SOLVER_MAJORANT_CENTRE_H

#include "common/solver/majorant/spread.h"
#include "common/solver/method/tracked_point.h"

/* The solution at the centre of a rectangle of parameters, and enclosures of nodes along it. Its
 * steps are cut into *pieces*; piece 0 is the initial time. A *field* is one value of an
 * observable. One thread's workspace; the first group of members is public. */

/* The pieces on which a field depends. */
struct field_window {
    size_t first, end;
    double length; /* of the window of a mean; otherwise 0 */
};

struct centre {
    size_t pieces, fields;
    double direction;            /* of time */
    double *end, *kicks;         /* [pieces] the time passed at its end, and the events there */
    struct enclosure *row;       /* [graph.count] */
    struct field_window *window; /* [fields] */

    const struct model *model;
    struct tracked_point point;
    node_id *list;
    size_t node_count;
    struct evaluator *nodes, *times;
    double *storage;
};

/* Borrows the model of the problem. The roots and their operands will be enclosed. Returns false if
 * no method accepts the model. centre_fini must follow in any case; it also accepts zeros. */
bool centre_init(struct centre *s, const struct model_problem *problem, const node_id *roots,
                 size_t count, enum isa isa);
void centre_fini(struct centre *s);

/* As majorant_set_centre. All radii and heights are 0 afterwards. */
int centre_solve(struct centre *s, const double *point, size_t parts, size_t *steps,
                 const struct progress *progress);

#endif
