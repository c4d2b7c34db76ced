#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_BROWNIAN_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_BROWNIAN_H

#include "common/solver/noise/paths/mesh.h"
#include "common/solver/noise/scheme/kernel.h"

/* The Brownian increments of a block of runs. Each lane reads a *sequence* of normal variates.
 * A sequence can be read at any *depth* d, where 2^d steps share each increment of depth 0, as in
 * Levy's construction of Brownian motion. A run that is repeated with halved steps thus follows the
 * same path. Lanes that read the same variates share the work of drawing them. */

/* A lane may begin a sequence only after a multiple of so many steps of its block. */
#define BROWNIAN_PERIOD    128
#define BROWNIAN_DEPTH_MAX 63

struct brownian;

/* A step needs `normal_count` variates. Returns owned. */
struct brownian *brownian_create(size_t normal_count, enum isa isa);
void brownian_destroy(struct brownian *b);

/* Begins a block, none of whose lanes has a sequence. */
void brownian_reset(struct brownian *b);

/* The variates depend on the seed of the mesh, the number of the sequence, and the depth. */
void brownian_assign(struct brownian *b, uint64_t lane, const struct mesh *mesh, uint64_t sequence,
                     int depth);
void brownian_release(struct brownian *b, uint64_t lane);

/* Writes the increments of the next step to rows of `width` numbers, for the first `count` lanes.
 * root[lane] is the square root of the step size. */
void brownian_draw(struct brownian *b, const double *root, size_t count, size_t width, double *to);

#endif
