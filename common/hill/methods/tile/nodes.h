#ifndef COMMON_HILL_METHODS_TILE_NODES_H
#define COMMON_HILL_METHODS_TILE_NODES_H

#include "common/hill/methods/propagator/kernel.h"
#include "common/hill/leaf/nodes.h"
#include "common/hill/methods/tile/cost_model.h"

/* The nodes of a leaf: the zeros of two Chebyshev polynomials laid over its ranges of a and q, and
 * two rows of spot points along the edges in q, at which what was fitted is checked. It turns to
 * one row at a time and has the fine parts' matrices of all its nodes; whoever asked reads off what
 * it needs and fits it. One thread's workspace. */

#define TILE_NODES_SPOT_ROWS 2

struct tile_nodes {
    const struct parts *fine;
    const struct kernel *kernel;
    struct chebyshev_powers powers;
    const struct leaf *leaf;
    struct nodes zeros;
    size_t rows;   /* of nodes; TILE_NODES_SPOT_ROWS of spots follow */
    size_t blocks; /* of 32 lanes in a row of nodes; a row of spots is one block */
    /* the row at hand */
    size_t r;
    double q;
    double *row, *node; /* contracted fine parts; weights of its nodes, see propagator/kernel.h */
    /* the block at hand */
    double *x, *matrix; /* [32], [fine part][4][32] */
    /* of a force: the contracted pairs, and [fine part][2][32] */
    double *force_row, *column;
    double *spot;     /* [64] on [-1, 1], of which 32 count */
    double at[LANES]; /* its values of a */
    size_t lanes;     /* how many of them count; the rest repeat the last */
};

void tile_nodes_init(struct tile_nodes *nodes, const struct parts *fine,
                     const struct kernel *kernel);
void tile_nodes_fini(struct tile_nodes *nodes);

void tile_nodes_lay(struct tile_nodes *nodes, const struct leaf *leaf);

/* Turns to row r, r < rows + TILE_NODES_SPOT_ROWS. */
void tile_nodes_row(struct tile_nodes *nodes, size_t r);

/* Solves block b of the row: nodes 32 b .. 32 b + lanes. A row of spots has block 0 alone. */
void tile_nodes_block(struct tile_nodes *nodes, size_t b);

/* Polynomial fits of values at the nodes. */
struct fit {
    int na, nq;     /* degrees kept */
    double dropped; /* sum of the terms that were dropped, and of those beyond the last */
    double terms;   /* sum of |coefficients|, in powers of x: what rounding is measured by */
    double *coef;   /* [nq + 1][na + 1]: of T_j(y) x^i; borrowed from the workspace */
};

/* value[r][NODE_STRIDE] at the nodes, rows r; drops what sums up to no more than `allowed`. work
 * has TILE_NODES_WORK doubles and holds the coefficients afterwards. */
#define TILE_NODES_WORK (3 * CHEBYSHEV_MAX * CHEBYSHEV_MAX)
void tile_nodes_fit(const struct tile_nodes *nodes, const double *value, double allowed,
                    double *work, struct fit *fit);

/* A share of the numbers size[r][NODE_STRIDE] at the nodes is smaller than this, give or take a
 * factor of two; they are positive. */
double tile_nodes_quantile(const struct tile_nodes *nodes, const double *size, double share);

/* What the fit of value[row][NODE_STRIDE] is off by at most: what it dropped or rounded, and
 * what the spots say. */
double tile_nodes_off(const struct tile_nodes *nodes, const struct fit *f, const double *value);

#endif
