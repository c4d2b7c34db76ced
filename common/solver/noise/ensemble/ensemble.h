#ifndef COMMON_SOLVER_NOISE_ENSEMBLE_ENSEMBLE_H
#define COMMON_SOLVER_NOISE_ENSEMBLE_ENSEMBLE_H

#include "common/solver/noise/ensemble/divergence.h"
#include "common/solver/noise/paths/blocks.h"

/* Integrates a *group* of blocks of paths, each path twice with the same Brownian motion: with the
 * coarse steps of the mesh, and with fine ones. One thread's workspace; transparent.
 *
 * The blocks take turns, for a few steps each. They thus share the functions of time, and the paths
 * that are still running can move into the lanes of those that have ended. */

struct ensemble {
    const struct mesh *mesh;
    struct level *level[LEVELS]; /* these hold the observables of the last group */
    struct point_table *points;  /* the caller sets this, and the point of the mesh */
    size_t point;
    struct underflow_watch *underflow;
    struct survey *survey;
    size_t capacity; /* blocks; it depends on the job alone */
    struct path_group group;
    bool *is_gated; /* [state_count] see gates.h */

    /* Of the last group. */
    size_t first, count; /* its blocks */
    double steps_taken;  /* by its longest path */
    double time_reached;

    struct divergence *divergence; /* NULL except in ensemble_explain_divergence */
    struct path_block *block;
    size_t block_count; /* those with running paths */
    path_row *normal;
    double *input_table, step_ns;
};

/* Borrows the mesh. */
void ensemble_init(struct ensemble *e, const struct mesh *mesh, enum isa isa);
void ensemble_fini(struct ensemble *e);

/* Integrates count <= capacity blocks from number `first` on. Block 0 must be alone in its group,
 * and starts a new survey. */
enum path_outcome ensemble_run(struct ensemble *e, size_t first, size_t count);

/* Integrates the last group again, which has diverged. Returns its outcome. */
enum path_outcome ensemble_explain_divergence(struct ensemble *e, enum divergence_cause *cause);

#endif
