#ifndef COMMON_SOLVER_PROPAGATOR_ARC_QUEUE_H
#define COMMON_SOLVER_PROPAGATOR_ARC_QUEUE_H

#include "common/solver/propagator/kernel.h"

/* Collects polynomials on [-1, 1], each for one point of a run, until they fill the lanes. Their
 * maxima then raise the bounds on the peaks of those points. No result depends on the other
 * polynomials, or on their order. Transparent. */

struct arc_queue {
    struct row value, low, high; /* of the peak of each point */
    bool is_modulus;

    struct row coefficient[SIGNAL_SAMPLES_MAX];
    struct row error;
    uint8_t owner[ROW_LANES];
    size_t count, terms;
    const struct propagator_kernel *kernel;
};

/* Empties the queue, and sets the value and both bounds to minus infinity. */
void arc_queue_start(struct arc_queue *q, const struct propagator_kernel *kernel, bool is_modulus);

/* Adds c[terms], whose values have this error, for the point on the lane `owner`. */
void arc_queue_add(struct arc_queue *q, size_t owner, const double *c, size_t terms, double error);

/* Handles the polynomials that are still waiting. */
void arc_queue_flush(struct arc_queue *q);

#endif
