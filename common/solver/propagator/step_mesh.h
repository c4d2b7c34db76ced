#ifndef COMMON_SOLVER_PROPAGATOR_STEP_MESH_H
#define COMMON_SOLVER_PROPAGATOR_STEP_MESH_H

#include "common/solver/majorant/majorant.h"
#include "common/solver/majorant/spread.h"
#include "common/solver/propagator/course.h"

/* The steps of a course, divided until one Taylor series can take each at all points of a
 * rectangle, with bounds on the coefficients in each. The *phase* of a step is its length times the
 * rate of its comparison system. One thread's workspace; the first group of members is public. */

constexpr double MESH_PHASE_MAX = 2;

struct rectangle {
    double middle[2], half[2];
};

struct step_mesh {
    struct course_step *step;
    size_t count;        /* 0 if the coefficients have no bound, or need too many steps */
    double *rate;        /* [count] */
    double *size;        /* [count][coefficient] the largest moduli in the rectangle */
    double *factor_size; /* [factor] the largest in the middle of any step */
    struct rectangle rectangle;
    const struct course *course;

    node_id *list, axis_node[2];
    size_t node_count;
    struct evaluator *nodes;
    struct enclosure *row; /* [graph.count] */
    double *storage, *complex_size[2][MAJORANT_ELLIPSES];
};

/* Borrows the course. step_mesh_fini also accepts zeros. */
void step_mesh_init(struct step_mesh *m, const struct course *c);
void step_mesh_fini(struct step_mesh *m);

/* Divides the present steps of the course into at most `count_max`. */
void step_mesh_divide(struct step_mesh *m, struct rectangle r, size_t count_max);

/* Returns [count][coefficient] the largest moduli if axis d ranges over one of the Bernstein
 * ellipses of majorant.h, borrowed until the next division. They may be infinite. */
const double *step_mesh_bound_in_ellipse(struct step_mesh *m, size_t d, size_t ellipse);

#endif
