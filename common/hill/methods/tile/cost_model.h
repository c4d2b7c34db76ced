#ifndef COMMON_HILL_METHODS_TILE_COST_MODEL_H
#define COMMON_HILL_METHODS_TILE_COST_MODEL_H

#include "common/hill/leaf/nodes.h"
#include "common/hill/methods/propagator/propagator.h"

/* What solving a piece of the grid as a whole costs, estimated before anything is solved, from the
 * drive and the ranges of a and q alone: + - * / sqrt and literal constants, so that every machine
 * estimates the same.
 *
 * A *surface* is the solution at each output time as one polynomial in (a, q). It can only be as
 * exact as the largest value on its piece, so a piece with strong growth is solved by points. */

enum leaf_form { LEAF_POINTS, LEAF_SURFACE };

/* A piece of the grid and how it is solved. */
struct leaf {
    size_t q0, q1, a0, a1; /* index block */
    double q_low, q_high, a_low, a_high;
    enum leaf_form form;
    int na, nq; /* degrees */
    double cost; /* estimated, of the whole piece, ns */
};

/* What is known of the job. */
struct cost_model;

/* `fine` has the parts by which nodes are solved; `records` are its nodes at the output times. The
 * counts say how many numbers a point gives. Borrows all. */
struct cost_model_spec {
    const struct drive *drive;
    const struct parts *fine;
    const size_t *record;
    size_t record_count;
    size_t vectors, probes; /* solutions carried along; numbers read off them */
    int always;             /* never by points where a piece can be solved as a whole */
    int by_a, by_q;         /* whether a, or q, is a factor of a force: a degree more */
    double tolerance;
    double point_ns; /* of a point by itself */
};

struct cost_model *cost_model_create(const struct cost_model_spec *spec);
void cost_model_destroy(struct cost_model *model);

/* Fills in the cheapest form of a piece whose block and ranges are set, and its cost. */
void cost_model_choose(const struct cost_model *model, struct leaf *piece);

#endif
