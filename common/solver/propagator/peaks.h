#ifndef COMMON_SOLVER_PROPAGATOR_PEAKS_H
#define COMMON_SOLVER_PROPAGATOR_PEAKS_H

#include "common/solver/propagator/cell_maps.h"

/* Finds the peak of a signal at the points of a run. Three ever closer looks each leave out what
 * cannot reach the highest lower bound so far: the sizes of the factors bound each piece, an
 * outline encloses the peak of a step, and its arc gives that peak. One thread's workspace;
 * transparent. */

/* A piece that lies in the window of some peak. */
struct peak_piece {
    struct row upper;
    bool is_outlined;
};

struct peaks {
    const struct linear_system *system;
    struct peak_piece *piece;
    struct row *step;   /* [arc_count] a bound on the peak of each step of an outlined piece */
    struct row *states; /* [piece] x[n] at its start, and their errors */
    size_t count, piece_capacity, step_capacity;
};

/* What the search needs of a run. `room` takes any expansion. */
struct peak_run {
    const struct cell_maps *maps;
    const struct row *basis;
    struct row *room;
    uint32_t lanes;
};

void peaks_fini(struct peaks *p);

void peaks_start(struct peaks *p, const struct cell_maps *m);

/* Saves the state at the start of the piece of the next group of arcs. */
void peaks_add_piece(struct peaks *p, const struct cell_maps *m, const struct row *x,
                     const struct row *error);

/* Writes the signal's observable. `z` is room for its features. */
void peaks_find(struct peaks *p, const struct peak_run *run, size_t signal,
                const struct lane_features *z, struct row *value, struct row *error);

#endif
