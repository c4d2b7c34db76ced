#ifndef COMMON_SOLVER_TAYLOR_TAPE_H
#define COMMON_SOLVER_TAYLOR_TAPE_H

#include "common/outputs/strip.h"
#include "common/solver/taylor/graph.h"

/* The power series in time of z and of all that z'' = f is made of, for 32 lanes at once: a row is
 * one coefficient of one node. For each order there is a list of instructions, made once; nothing
 * is decided while it runs (automatic differentiation: R. E. Moore, Interval Analysis, 1966; A.
 * Griewank, A. Walther, Evaluating Derivatives, 2008, ch. 13). One thread's: instructions point
 * into its rows.
 *
 * Elementwise + - * / sqrt in a fixed order, and the functions of elementary.h: a lane's bits
 * depend neither on its neighbours nor on the instruction set. */

#define TAPE_ORDER_MOST 28
#define TAPE_FEW        6  /* highest order of what a step's propagator is made of */
#define TAPE_W_TERMS    16 /* of w between two joints */

enum tape_need { TAPE_UNUSED, TAPE_START, TAPE_SOME, TAPE_ALL }; /* order 0, up to FEW, all */

typedef double tape_row[LANES];

struct tape_term {
    const double *row, *by;
};

struct tape_code {
    void (*run)(const struct tape_code *);
    const double *a, *b;
    double *to, *to2;
    double scale, scale2;
    int n, m; /* lengths of sums */
    const struct tape_term *term;
    void (*function)(size_t n, const double *x, double *f);
};

/* w on each lane's stretch between two joints, as powers of (2 t - t0 - t1) / (t1 - t0). */
struct tape_drive {
    _Alignas(64) tape_row from, to, coef[TAPE_W_TERMS];
};

/* A sine and its cosine, of which a lane may be given other values than those of the argument. */
struct tape_phase {
    _Alignas(64) tape_row keep, sine, cosine; /* keep 1: the function's own; 0: these */
    const double *rate;                       /* series of the argument's derivative */
    const double *at[2];                      /* what is used: sine, cosine */
};

/* What an output of the tape is: a node, and what is wanted of it. */
struct tape_want {
    int node;
    enum tape_need need;
};

struct tape;
struct tape_kernel;

/* f[count]: nodes of z'' of the components. Of `wanted` nodes rows can be asked for afterwards. */
struct tape *tape_build(struct graph *g, const int *f, int count, int order,
                        const struct tape_want *wanted, size_t wanted_count, int w_terms,
                        const struct tape_kernel *kernel);
void tape_destroy(struct tape *t);

/* Coefficient 0 of a node, the others follow it; NULL where nothing needs the node. Of inputs it is
 * for the caller to set order 0 (of w: the drive), of switches too. */
double *tape_row_of(const struct tape *t, int node);
struct tape_drive *tape_drive(struct tape *t);
/* Those whose argument changes; their number. */
size_t tape_phases(const struct tape *t, struct tape_phase **phases);

/* All coefficients: of z' up to `order`, of everything else up to order - 1. */
void tape_run(const struct tape *t);
/* Order 0 alone, z'' included: row 1 of z'. */
void tape_run_start(const struct tape *t);

size_t tape_operations(const struct tape *t); /* additions and multiplications of a lane */

#endif
