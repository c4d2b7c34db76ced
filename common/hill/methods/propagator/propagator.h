#ifndef COMMON_HILL_METHODS_PROPAGATOR_PROPAGATOR_H
#define COMMON_HILL_METHODS_PROPAGATOR_PROPAGATOR_H

#include "common/hill/methods/problem/ivp.h"
#include "common/hill/outputs/strip.h"

/* How the points of a job are solved: the time axis cut into parts, and for each part the 2x2
 * propagator of (z, p = z' / omega) as a polynomial in (a, q) that holds on the whole grid. A point
 * is then the product of the parts' matrices, whatever w looks like inside them: knots, jumps and
 * tiny segments are paid for once per job (series.h), not per point.
 *
 * The entries are Taylor series about the middle of the grid, economised to the degree that the
 * error target needs (Chebyshev series in a, cut, and back to powers for Horner). Parts end where
 * an output asks for the solution. Only + - * / sqrt: the bits are the same on every machine.
 *
 * With dense output, output times that are close together share a step. The parts that end at them
 * all begin where the step does. Only the last one advances the solution; the others are *samples*.
 * Errors thus accumulate with the number of steps, and not with that of the output times. */

struct part {
    double t0, t1;
    int na, nq, degree; /* in a, in q, and in both together */
    bool is_sample;     /* the next part has the same t0 */
    uint32_t width;     /* of a row: [na + 1][4], and zeros up to a multiple of PART_BLOCK */
    uint32_t size;      /* the number of its coefficients */
    size_t coef, row;   /* its offsets in parts.coef and in a row */
};

/* The coefficients of a part are stored in blocks. Block b holds the powers 2b and 2b + 1 of a, as
 * [part_block_degree + 1][2][4]. The terms beyond the total degree, about half of all, are left
 * out. */
#define PART_BLOCK 8

/* Returns the degree in q of a block. */
static inline int part_block_degree(const struct part *part, int block)
{
    return part->degree - 2 * block < part->nq ? part->degree - 2 * block : part->nq;
}

static inline size_t part_block_size(const struct part *part, int block)
{
    return PART_BLOCK * (size_t)(part_block_degree(part, block) + 1);
}

/* Sets offset[i], i <= na, to the place of the term a^i q^0 among the part's coefficients. Each
 * power of q adds PART_BLOCK. */
static inline void part_find_offsets(const struct part *part, size_t *offset)
{
    offset[0] = 0;
    for (int i = 1; i <= part->na; i++)
        offset[i] =
            i % 2 != 0 ? offset[i - 1] + 4 : offset[i - 2] + part_block_size(part, i / 2 - 1);
}

struct parts {
    double reach;  /* largest sqrt(max |K|) * length of a part */
    double target; /* of the truncation error of each entry */
    double sample_target; /* the same for samples; 0 without dense output */
    struct part *part;
    size_t count;
    double *coef; /* entries in the order zz, zp, pz, pp; innermost; aligned to 64 bytes */
    void *coef_block; /* owns them */
    size_t coef_count, coef_cap, row_count;
    size_t *record; /* node (number of parts before it) of each recorded time */
    double a0, a_inverse, q0, q_inverse; /* x = (a - a0) * a_inverse */
    double omega; /* a power of two, at least sqrt(max |K|) and 1 over the time covered */
    double rate;  /* a power of two: kappa is that of states (z, z' / rate) */
    size_t every; /* states are rescaled every so many parts, before they can overflow */
    /* Error weights. A part's own error (truncation and rounding) times |row after| |state before|:
     */
    double *cross;
    /* of w, u, v and the damping, times |row| |state| at a node: node[n] + |q| node_q[n] */
    double *node, *node_q;
};

/* Returns a view of `count` parts from `first` on, for the kernels that evaluate polynomials. */
static inline struct parts parts_select(const struct parts *p, size_t first, size_t count)
{
    return (struct parts){
        .part = p->part + first, .count = count, .coef = p->coef, .coef_count = p->coef_count};
}

/* Errors of the drive cancel less over a few steps than over many. Returns the factor for that. */
static inline double parts_drive_factor(size_t steps)
{
    enum { FEW = 10 };
    return steps < FEW ? 2 : 1 + FEW / ((double)steps + 1);
}

/* One plan with parts of the given reach, each entry of each part to `target`. `record` has
 * increasing times from drive->t0 on; `from` is where the solution starts. */
[[nodiscard]] int parts_create(const struct drive *d, const struct grid *g, double from,
                               const double *record, size_t record_count, double reach,
                               double target, struct parts **out, struct err *err);

/* The members of struct parts that its creator chooses. */
struct parts_accuracy {
    double reach, target, sample_target;
};

/* The same for the output times of a problem, with dense output if that has a target. */
[[nodiscard]] int parts_create_for(const struct ivp *ivp, struct parts_accuracy accuracy,
                                   struct parts **out, struct err *err);
void parts_destroy(struct parts *p);

/* The subdivision that solves the grid at the least estimated cost for this tolerance. */
struct subdivision {
    double reach;    /* the phase of one subinterval, in radians */
    double count;    /* of subintervals */
    double samples;  /* how many of them are short enough to be samples */
    double operations; /* of one point */
};
struct subdivision parts_subdivide(const struct drive *d, const struct grid *g, double from,
                                   const double *record, size_t record_count, double tolerance);

/* The target of each of `count` parts: `share` of the tolerance, or less if their errors would add
 * up to it. */
double parts_target(double tolerance, double share, double count);

/* The number of parts of a given reach. */
double parts_estimate(const struct drive *d, const struct grid *g, double from,
                      const double *record, size_t record_count, double reach);

/* Room for the coefficients of a part whose degrees are set, zeroed; borrowed until the next call.
 */
double *parts_room(struct parts *p, struct part *part);

/* What the coefficients of a row at this q are multiplied by: weight[PARTS_WEIGHTS]. */
#define PARTS_WEIGHTS 64
void parts_weights(const struct parts *p, double q, double *weight);

/* The same for 32 values of q, as far as the parts need them: weight[PARTS_WEIGHTS][32]. */
void parts_weights_each(const struct parts *p, const double *q, double *weight);

/* Multiplications of one point. */
double parts_operations(const struct parts *p);

#define PARTS_FINEST 0x1p-57 /* what rounding leaves of an entry of a part */
#define PARTS_REACH_FINE 3.0 /* parts as short as this lose no digits */
#define PARTS_MAX        32768 /* besides one for each output time */

#endif
