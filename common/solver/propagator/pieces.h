#ifndef COMMON_SOLVER_PROPAGATOR_PIECES_H
#define COMMON_SOLVER_PROPAGATOR_PIECES_H

#include "common/solver/propagator/step_mesh.h"

/* Joins the steps of a mesh into *pieces*, each of which gets one transition map, and finds the
 * nodes that the bound of README.md demands for those maps. Longer pieces need more nodes, but
 * leave fewer maps to compose. Transparent. */

constexpr size_t PIECES_NODES_MAX = 64; /* along one axis */

struct pieces {
    size_t count;
    size_t *first;     /* [count + 1] steps of the mesh */
    double nodes[2];   /* they may be infinite */
    size_t ellipse[2]; /* from which they follow */
    double accuracy;   /* of each map, relative to the natural sizes of its entries */
    double *size;      /* [count][coefficient] the largest moduli in the rectangle */
    double *natural;   /* [count][n + 1][n + 1] */
};

/* The phase of a piece is at most `phase_max`, unless it is a single step. The search for the
 * ellipses begins with p->ellipse; the other members must be zero. */
void pieces_plan(struct pieces *p, struct step_mesh *m, double phase_max);
void pieces_fini(struct pieces *p);

/* Writes truncation[place]: bounds on the errors of interpolating the entries of a piece's map, and
 * the factors of the features of its signals. They hold for every part of the piece too. */
void pieces_bound_truncation(const struct pieces *p, struct step_mesh *m, size_t piece,
                             double *truncation);

/* Returns a bound on the Lebesgue constant of n Chebyshev points. */
double pieces_bound_lebesgue(double n);

#endif
