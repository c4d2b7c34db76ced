#ifndef COMMON_SOLVER_METHOD_TRANSITION_H
#define COMMON_SOLVER_METHOD_TRANSITION_H

#include "common/simd/lanes.h"
#include "common/solver/method/method.h"

/* The interface of a source of transition matrices for two real linear states, without their
 * forcing term. It sets up a whole *slice* of the grid at once: a plane of two axes, at fixed
 * values of all others. Each point of that slice is then far cheaper than an integration.
 *
 * The Hill methods implement this interface, and the executor lends it to the plan of a grid.
 * Results depend on the problem, the span and the point alone. */

/* The times at which a slice needs matrices. */
struct transition_span {
    const double *parameter; /* of any point of the slice */
    /* [count] from the initial time, in ascending order, and their errors. */
    const double *duration, *error;
    size_t count;
    bool counts_zeros;
    double tolerance; /* that the relative errors should usually meet; 0: machine precision */
};

/* One matrix on each lane, by rows, in the order of the model's states. */
struct transition_matrices {
    alignas(64) double value[4][LANES], error[4][LANES];
    /* Both are to be multiplied by 2^exponent. It is 0 unless the matrix is huge or tiny. */
    double exponent[LANES];
    double zeros[LANES]; /* of the position that starts at 0, after that start; if they count */
};

struct transition_method {
    /* Returns the owned shared state, or NULL if the equations do not qualify or the slices would
     * be too small. Borrows the grid. The parameters in the bit set `fixed` are constant on each
     * slice. Writes the axis that is constant along the lanes, and then that of the lanes. A single
     * axis appears twice. */
    void *(*setup)(const struct model_problem *problem, uint64_t fixed, size_t axis[2]);
    void (*destroy)(void *shared);

    /* Returns an owned slice and writes its size; or NULL if its points must be integrated. */
    void *(*slice_create)(const void *shared, const struct transition_span *span, size_t *bytes);
    void (*slice_destroy)(void *slice);

    void *(*workspace_create)(enum isa isa);
    void (*workspace_destroy)(void *workspace);

    /* Turns to the points that have this place on the first axis. Borrows the slice until the next
     * turn. */
    void (*turn)(void *workspace, const void *slice, size_t row);
    /* Propagates count <= LANES consecutive ones of them, from this place on the second axis. */
    void (*propagate)(void *workspace, size_t first, size_t count);
    /* Writes the matrices of those points for one duration of the span. An entry is NaN where
     * the equations are undefined. The other lanes receive any numbers, or keep theirs. */
    void (*read)(void *workspace, size_t duration, struct transition_matrices *out);
};

#endif
