#ifndef COMMON_HILL_METHODS_PROPAGATOR_KERNEL_H
#define COMMON_HILL_METHODS_PROPAGATOR_KERNEL_H

#include "common/hill/methods/propagator/propagator.h"
#include "common/simd/isa.h"

/* The loops that run for every point, over 32 virtual lanes: 32 values of a with one q, of which
 * the first `lanes` count. The same source is compiled once for each instruction set (kernel.c);
 * elementwise + - * in a fixed order give the same bits in all of them. Arrays over lanes are
 * [..][32], aligned to 64 bytes. */

#define KERNEL_ROWS 4

/* One number's values per lane, and how it is judged: with an S = 1 + hypot(z, z' / omega) that is
 * at most 8 % too small, times `tolerance`, against the method's error and against `rounding` times
 * the largest |row| |state|. The arrays are the caller's, [32]. */
struct reading {
    int row;                                 /* 0: z, 1: z' */
    double unit, slope, tolerance, rounding; /* of the number; omega of p over that of the point */
    double driven;                           /* times what comes of the drive's errors */
    double *value, *error;                   /* times 2^exponent */
    double *size;                            /* S */
    int64_t *doubtful;                       /* 0 or -1 */
    int exponent[LANES];
    int has_exponents; /* any that is not 0, or may be */
};

/* What a backward pass reads. The arrays are as `forward` has left them. A pass may be made in
 * sections, from the last to the first, which then share `carry`. */
struct backward_pass {
    size_t lanes;
    const double *matrix, *state; /* from the node `first` on */
    const double *scale;
    const double *node; /* the weights of the drive's errors */
    size_t at;          /* the node from which it starts */
    int row;
    size_t first, passed; /* this section leads from the node at - passed to the node `first` */
    double *carry;        /* [KERNEL_CARRY][32]; NULL if there is only one section */
};

enum { KERNEL_CARRY = 8 };

struct kernel {
    /* The polynomials in (a, q) at one q, whose powers are `weight`
     * (parts_weights): row[parts->row_count]. */
    void (*contract)(const struct parts *p, const double *weight, double *row);
    /* The same at KERNEL_ROWS values of q at once, which reads the coefficients once. */
    void (*contract_rows)(const struct parts *p, const double *const *weight, double *const *row);
    /* Matrices of all parts at x: matrix[count][4][32]. */
    void (*propagate)(const struct parts *p, const double *row, const double *x, size_t lanes,
                      double *matrix);
    /* The same where each lane has a q of its own, whose weights are weight[PARTS_WEIGHTS][32]:
     * what contract and propagate do in one, with the same bits. */
    void (*propagate_each)(const struct parts *p, const double *weight, const double *x,
                           size_t lanes, double *matrix);
    /* state[count + 1][2][32] from state[0]. Every p->every parts a lane is brought back to a
     * moderate size: scale[node / every][32] are the powers of two it was multiplied by. Returns
     * whether any of them is not 1. */
    int (*forward)(const struct parts *p, const double *matrix, size_t lanes, double *state,
                   double *scale);
    /* From a node back to the start with row 0 (z) or 1 (p) at that node, and the states of
     * forward: sum[0][32] = sum over parts of cross[n] |row after n| |state before n|, sum[1][32] =
     * sum over nodes of node[n] |row| |state|, sum[2][32] = the largest |row| |state|. Norms are
     * 1-norms, and everything is relative to the scale of the state at the node. */
    void (*backward)(const struct parts *p, const struct backward_pass *pass, double *sum);
    /* kappa^2 of the pass, a number for each lane, relative to the scale of the state at its node:
     * the largest |row of P(at, s)|^2 |(z, z')(s)|^2 over the nodes s, Euclidean norms of z and
     * z' / p->rate. */
    void (*conditioning)(const struct parts *p, const struct backward_pass *pass,
                         double *kappa_squared);
    /* Reads a number off the state[2][32] at a node and the sums that backward came home with;
     * returns whether any lane is doubtful. */
    int (*read)(const double *state, const double *sum, size_t lanes, struct reading *r);
    enum isa isa;
};

/* Powers of two a lane is brought back by, and the size that calls for it. */
#define KERNEL_SHRINK 0x1p-320
#define KERNEL_GROW   0x1p+320
#define KERNEL_SHIFT  320
#define KERNEL_LARGE  0x1p+300
#define KERNEL_SMALL  0x1p-300

ISA_DECLARE(kernel)

#endif
