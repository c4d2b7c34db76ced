#ifndef COMMON_HILL_METHODS_TILE_COST_MODEL_H
#define COMMON_HILL_METHODS_TILE_COST_MODEL_H

#include "common/hill/leaf/nodes.h"
#include "common/hill/methods/propagator/propagator.h"

/* What solving a piece of the grid as a whole costs, estimated before anything is solved, from the
 * drive and the ranges of a and q alone: + - * / sqrt and literal constants, so that every machine
 * estimates the same.
 *
 * Two forms. A *surface* is the solution at each output time as one polynomial in (a, q); m
 * *products* are the propagators of m stretches of time as polynomials, multiplied per point. A
 * surface is cheaper for each point; products are safe against growth, because a polynomial can
 * only be as exact as the largest value on its piece. */

enum leaf_form { LEAF_POINTS, LEAF_SURFACE, LEAF_PRODUCTS };

#define LEAF_STRETCHES_MAX 64

/* A piece of the grid and how it is solved. */
struct leaf {
    size_t q0, q1, a0, a1; /* index block */
    double q_low, q_high, a_low, a_high;
    enum leaf_form form;
    int na, nq; /* degrees */
    size_t stretches;
    size_t cut[LEAF_STRETCHES_MAX + 1]; /* nodes of the fine parts where stretches end */
    double cost;                        /* estimated, of the whole piece, ns */
};

/* What is known of the job. */
struct cost_model;

/* `fine` has the parts by which nodes are solved; `records` are its nodes at the output times. The
 * counts say how many numbers a point gives; a surface is possible when the start is the same for
 * all points. Borrows d and fine. */
struct cost_model_spec {
    const struct drive *drive;
    const struct parts *fine;
    const size_t *record;
    size_t record_count;
    size_t vectors, probes; /* solutions carried along; numbers read off them */
    int surfaces;           /* whether surfaces are possible */
    int products;           /* whether products are */
    int always;             /* never by points where a piece can be solved as a whole */
    size_t entries;         /* of a stretch: 4, or with a force 6 */
    int by_a, by_q;         /* whether a, or q, is a factor of a force: a degree more */
    double tolerance;
    double point_ns; /* of a point by itself */
};

struct cost_model *cost_model_create(const struct cost_model_spec *spec);
void cost_model_destroy(struct cost_model *model);

/* Fills in the cheapest form of a piece whose block and ranges are set, and its cost. */
void cost_model_choose(const struct cost_model *model, struct leaf *piece);

/* Whether solving the piece so costs no more than its points by themselves, or is to be done
 * anyway. */
int cost_model_pays(const struct cost_model *model, const struct leaf *piece);

/* The piece as products of about m stretches; -1 when that is not possible. */
int cost_model_products(const struct cost_model *model, const struct leaf *piece, size_t m,
                        struct leaf *out);

#endif
