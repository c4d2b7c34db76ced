#ifndef COMMON_SOLVER_PROPAGATOR_PLAN_H
#define COMMON_SOLVER_PROPAGATOR_PLAN_H

#include "common/solver/interpolation/node_store.h"
#include "common/solver/propagator/choice.h"
#include "common/solver/propagator/pieces.h"

/* Decides the cells of the planes of two axes: whether each gets maps, is halved, or is left to an
 * integrator. All times are estimates from the job, so every machine decides alike. One thread's
 * workspace; transparent. It must not move. */

struct map_plan {
    struct linear_system *system;
    struct plane plane;
    struct cell_tree tree;           /* its fits are those of cell_maps.h */
    struct point_effort integration; /* set by the owner */
    struct node_store *store;
    enum isa isa;
    struct course course;
    struct step_mesh mesh;
    struct cell meshed; /* to which the mesh belongs */
    bool is_forecast;   /* no maps are built */
    double share;       /* of the latest cell */
};

/* Returns a quick lower estimate of the share that map_plan_forecast would write. */
double map_plan_bound_share(const struct model_problem *problem, const struct linear_system *system,
                            struct point_effort integration);

/* Takes the system, and borrows the problem and the store. Returns owned, or NULL if the planes are
 * too many or have no course. */
struct map_plan *map_plan_create(const struct model_problem *problem, struct linear_system *system,
                                 struct node_store *store, enum isa isa);
void map_plan_destroy(struct map_plan *p);

/* Writes the expected cost of a point in the middle of the grid, over that of integrating it. It is
 * 1 if that point gets no maps. Builds none. Returns -1 if the progress callback stopped it. */
[[nodiscard]] int map_plan_forecast(struct map_plan *p, double *share,
                                    const struct progress *progress);

#endif
