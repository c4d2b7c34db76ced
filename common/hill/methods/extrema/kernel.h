#ifndef COMMON_HILL_METHODS_EXTREMA_KERNEL_H
#define COMMON_HILL_METHODS_EXTREMA_KERNEL_H

#include "common/hill/drive/powers.h"
#include "common/simd/isa.h"
#include "common/hill/methods/propagator/propagator.h"

/* The loops of turns.c over 32 lanes, compiled once per instruction set (kernel.c), with the same
 * bits in all of them. */

#define TURNS_ORDER 22           /* of z about a node, at most */
#define TURNS_TERMS POWERS_TERMS /* of w about a node, at most, ... */
#define TURNS_NEAR  0.55         /* ... up to this share of the way to the next one */

/* How 32 points go from node to node. Between two nodes the coefficient of z, K = a + q w, rises or
 * falls all the way, and z and z' have one zero each at most; but z' may have two where K has one.
 * The unit of 1 / time is parts->omega. */
struct turns_way {
    const struct parts *parts;
    size_t lanes;           /* of points: the first of the 32 */
    const double *a, *q;    /* [32] */
    const double *length;   /* from each node to the next */
    const double *w[2];     /* right after each node, and right before the next one, */
    const double *series;   /* and between them: [count][2][TURNS_TERMS], powers of the share of the
                             * way from the first node to the second, and back */
    const double *node;     /* what a state of size 1 is off by at each node, ... */
    const double *turning;  /* ... and the square of the length in which z' makes it one of z */
    double damping; /* c */
    /* At least exp(2 |c| h) for the length h of any interval. The damping changes the bounds of an
     * undamped solution within an interval by less than this factor. */
    double margin;
    double *state, *square; /* [count + 1][2][32]: z, z'; [count + 1][32]: of a bound of what z has
                             * been off by up to there */
};

/* What is looked for: where z' is 0, where z is at the level, or where K is 0. */
enum turns_aim { TURNS_TURN, TURNS_LEVEL, TURNS_BEND };

/* Places between two nodes that are looked for, in any order. */
struct turns_search {
    double at[LANES];                /* a first guess, and what comes out, as a share of the way, */
    double begin[LANES], end[LANES]; /* between which it is; they come nearer */
    double sign[LANES];              /* of what is to be 0 at the first of them: 1 or -1 */
    double level[LANES];
    double z[LANES], rise[LANES]; /* there; z' times the way's length */
    double size[LANES];           /* of both at the nearer node */
    double left[LANES];           /* what z is off by since the place is, about (of a bend: the
                                   * place itself), */
    double rest[LANES];           /* and what the series of z may lack */
    uint32_t node[LANES], lane[LANES];
    size_t count;
    int order, terms; /* of z, and of w, ... */
    double lack;      /* ... which is off by so much at most */
    int is_new;       /* nothing is known yet of turns: neither guess, bounds nor sign */
};

/* Maxima of |z|. */
struct turns_tops {
    _Alignas(64) double low[LANES]; /* z at nodes, ... */
    double high[LANES];             /* ... and the largest */
    double sure[LANES];             /* how far |z| gets at least at one of them; 0: not known */
    double *square; /* [count][32]: of how far it may get between two nodes; 0: there is none */
    double *bound;  /* [count]: what a has to exceed for K to be positive there */
};

/* How z, or |z|, passes a level at nodes, of each lane: as numbers of the node before, -1 where it
 * does not. */
struct turns_passes {
    double begins[LANES], ends[LANES]; /* above: 1, else 0 */
    double ups[LANES], downs[LANES];
    double first_up[LANES], last_up[LANES], first_down[LANES], last_down[LANES];
};

struct turns_kernel {
    /* States and errors from state[0] on. row: of the parts' polynomials at x, [32]; or NULL, and
     * matrix has the parts' matrices. */
    void (*follow)(const struct turns_way *way, const double *row, const double *x,
                   const double *matrix);
    /* Between the nodes `from` and `to`, where z is positive (side 1) or negative (-1) alone, or
     * anywhere (0). */
    void (*tops)(const struct turns_way *way, size_t from, size_t to, int side,
                 struct turns_tops *tops);
    /* Adds to found[n] the lanes for which |z| may have a maximum beyond `low` between the nodes n
     * and n + 1, where it is below `high` (NULL: it is). */
    void (*choose)(const struct turns_way *way, size_t from, size_t to, int side,
                   const struct turns_tops *tops, const double *low, const double *high,
                   uint32_t *found);
    /* The same of minima of |z|, without a zero, below `high`, where it is beyond `low`. */
    void (*dips)(const struct turns_way *way, size_t from, size_t to, const double *low,
                 const double *high, uint32_t *found);
    void (*search)(const struct turns_way *way, struct turns_search *s, enum turns_aim aim);
    /* Returns lanes that are not certain: nearer to the level than their error, or, of |z|, beyond
     * it on both sides of 0. */
    uint32_t (*pass)(const struct turns_way *way, size_t from, size_t to, int is_size, double level,
                     const double *error, struct turns_passes *passes);
};

ISA_DECLARE(turns_kernel)

#endif
