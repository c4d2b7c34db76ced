#ifndef COMMON_SOLVER_PROPAGATOR_CELL_MAPS_H
#define COMMON_SOLVER_PROPAGATOR_CELL_MAPS_H

#include "common/solver/interpolation/node_store.h"
#include "common/solver/propagator/record.h"

/* The records of all pieces of one cell. Threads share the records, and build them together. Each
 * keeps their sums along the outer axis for its latest rows of the grid. Transparent. */

/* A record, with copies of what each run reads of it. */
struct map_item {
    enum record_kind kind;
    size_t count, functions, stride, terms;
    const struct record *record;
    const struct expansion *expansion;
    double *sum; /* [EXPANSION_BAND][terms][stride]; NULL in a plane with a single row */
    size_t band; /* of those sums, counted from 1 */
};

/* One step of a peak. */
struct map_arc {
    size_t signal;
    struct map_item outline, arc;
};

struct cell_maps {
    /* The records of values, means and maps. One of the kind RECORD_ARC stands for a whole *group*,
     * which has all arcs of its piece. */
    struct map_item *item;
    struct map_arc *arc;
    struct index_range *group;
    double *bounds; /* see cell_maps_get_bounds */
    size_t count, map_count, arc_count, group_count, place_count;
    size_t functions_max, terms_max; /* of any expansion */
    double final_time[2];
    double *background_peak; /* [state] */
    size_t bytes;            /* that belong to this thread */

    const struct plane *plane;
    const struct propagator_kernel *kernel;
    struct rectangle rectangle;
    struct node_block **block;
    size_t block_count;
    double *sums;
    size_t row, band; /* that are selected */
    double basis[EXPANSION_BAND][PIECES_NODES_MAX];
};

struct cell_maps_request {
    const struct plane *plane;
    const struct cell *cell;
    struct step_mesh *mesh;
    const struct pieces *pieces;
    struct node_store *store;
    size_t bytes_max;
    enum isa isa;
};

/* Writes *out, owned, or NULL if the maps are not finite or too large. It borrows the plane and the
 * store. Returns -1 if the progress callback stopped it. */
[[nodiscard]] int cell_maps_create(const struct cell_maps_request *r, struct cell_maps **out,
                                   const struct progress *progress);
void cell_maps_destroy(void *maps);

/* Returns [2][place_count], the sizes and the errors of the factors in all outlines of a group. */
static inline const double *cell_maps_get_bounds(const struct cell_maps *m, size_t group)
{
    return m->bounds + 2 * group * m->place_count;
}

/* Selects the row of a run, and writes basis[terms_max], the Chebyshev polynomials at its points.
 */
void cell_maps_select(struct cell_maps *m, const struct run *run, struct row *basis);

/* Returns [terms][stride], the coefficients of an item in the selected row. */
const double *cell_maps_get_row(const struct cell_maps *m, struct map_item *item);

/* Writes out[function] at the points of the selected run. */
void cell_maps_evaluate(const struct cell_maps *m, struct map_item *item, const struct row *basis,
                        struct row *out);

#endif
