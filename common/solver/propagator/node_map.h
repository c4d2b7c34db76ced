#ifndef COMMON_SOLVER_PROPAGATOR_NODE_MAP_H
#define COMMON_SOLVER_PROPAGATOR_NODE_MAP_H

#include "common/solver/propagator/node_signal.h"

/* The transition map from the start of a piece to the present time, at all nodes. Each of its
 * columns is a state that carries its own error, as the state of a point does. One thread's
 * workspace; transparent. */

struct node_map {
    const struct linear_system *system;
    struct node_grid *grid;
    struct carried_state *column; /* [row of nodes][columns] */
    struct row *rows;
    double *entry;   /* [entry][stride] */
    double maps_max; /* that a point can compose */
    double discount; /* the part of that factor which the composition of the maps undoes */
};

/* Borrows the system and the grid. */
void node_map_init(struct node_map *m, const struct linear_system *s, struct node_grid *g,
                   size_t maps_max);
void node_map_fini(struct node_map *m);

/* Returns the number of bytes that each node takes. */
size_t node_map_count_bytes(const struct linear_system *s);

/* Makes it the unit matrix. At least `number` maps precede it at a point, with 1 for the start. */
void node_map_restart(struct node_map *m, size_t number);

/* Returns the factor for the random errors of the next step. The bound on a carried error
 * multiplies the root sum of squares by the root of the number of its terms, and this factor undoes
 * that. */
double node_map_find_discount(const struct node_map *m);

/* The map of one step at all nodes, with its entries for one row of them at a time. */
struct step_map {
    struct lane_map map;
    const struct row *entry[LINEAR_STATES_MAX * LINEAR_COLUMNS_MAX];
    double number[LINEAR_STATES_MAX * (2 * LINEAR_STATES_MAX + 1)];
};

/* Takes the entries from step->map, and their bounds from the series. */
void node_map_prepare_step(const struct node_map *m, const struct step_series *series,
                           const struct lane_step *step, struct step_map *out);
void node_map_advance(struct node_map *m, size_t row, const struct step_map *step);

/* Bounds the map within the step that follows. */
void node_map_bound_step(const struct node_map *m, const struct step_series *series,
                         struct map_bounds *out);

/* Returns the largest entry of the diagonal. */
double node_map_measure_growth(const struct node_map *m);

/* Both append the record of a map, and return false if it is not finite. The first takes the
 * present map, and the second the reset of an event. truncation[entry] is that of the piece. */
[[nodiscard]] bool node_map_record(struct node_map *m, const double *truncation, double accuracy,
                                   struct buf *out);
[[nodiscard]] bool node_map_record_event(struct node_map *m, const struct course *c,
                                         const struct course_step *step, const double *truncation,
                                         double accuracy, struct buf *out);

#endif
