#ifndef COMMON_SOLVER_PROPAGATOR_EXPANSION_H
#define COMMON_SOLVER_PROPAGATOR_EXPANSION_H

#include "common/numeric/chebyshev.h"
#include "common/solver/propagator/kernel.h"
#include "common/solver/propagator/pieces.h"

/* An *expansion* holds the Chebyshev series of several functions of both axes, with a bound on the
 * error of each. It interpolates their values at the nodes, and then drops the terms that do not
 * matter. Their sum joins the error. So the cost of a point does not depend on how many nodes the
 * bound has demanded. */

constexpr double ROUNDING = 0x1p-53;
/* Rounding errors differ from node to node, so interpolation multiplies them by the 2-norm of its
 * cardinal functions, which is at most the square root of 2 for each axis. */
constexpr double NOISE_GAIN = 2;

/* Dropping terms may always add this share to an error. */
constexpr double DROPPED_SHARE = 0.15;

/* The Chebyshev points of the first kind in a rectangle, in the order [outer][inner]. */
struct node_grid {
    size_t count, stride; /* the stride is the count, rounded up to whole rows */
    struct chebyshev axis[2];
    double *at[2], *at_error[2]; /* [stride] the last node is repeated */
    struct buf room;
    const struct propagator_kernel *kernel;
};

void node_grid_init(struct node_grid *g, struct rectangle r, const double nodes[2], enum isa isa);
void node_grid_fini(struct node_grid *g);

/* Writes the inputs parameter[parameter_count] of an evaluator, for the nodes in a course's plane.
 */
void node_grid_write_parameters(const struct node_grid *g, const struct course *c,
                                struct variable_values *parameter);

/* Returns the largest modulus, or NaN if a value is not finite. */
double measure_values(const double *x, size_t count);

struct node_functions {
    size_t count;
    const double *value; /* [count][stride] */
    const double *error; /* [count] of the interpolants in these values */
    /* The dropped terms of a function may add up to its allowance, plus this fraction of its size.
     */
    const double *allowance;
    double accuracy;
};

/* A block of memory whose size is a multiple of 64 bytes. */
struct expansion {
    size_t bytes;
    size_t count, stride; /* of the functions */
    size_t terms;         /* along the inner axis */
    size_t unused[4];
    uint8_t outer_terms[PIECES_NODES_MAX]; /* [terms] */
    /* error[stride], size[stride], and coefficient[inner term][outer term][stride] */
    double number[];
};

/* Appends an expansion. Returns false if a value or an error is not finite. */
[[nodiscard]] bool expansion_append(struct buf *out, struct node_grid *g,
                                    const struct node_functions *f);

static inline const double *expansion_get_errors(const struct expansion *e)
{
    return e->number;
}

/* Bounds on the moduli of the series. */
static inline const double *expansion_get_sizes(const struct expansion *e)
{
    return e->number + e->stride;
}

/* An expansion is summed along the outer axis for this many rows of the grid at once. */
constexpr size_t EXPANSION_BAND = 4;

/* Takes basis[EXPANSION_BAND][PIECES_NODES_MAX], the Chebyshev polynomials in those rows. Writes
 * out[EXPANSION_BAND][terms][stride]. */
void expansion_sum_outer(const struct expansion *e, const struct propagator_kernel *kernel,
                         const double *basis, double *out);

#endif
