#ifndef COMMON_SOLVER_PROPAGATOR_NODE_SIGNAL_H
#define COMMON_SOLVER_PROPAGATOR_NODE_SIGNAL_H

#include "common/solver/propagator/record.h"
#include "common/solver/propagator/step_series.h"

/* Turns one signal at the nodes into records. In each step, the owner selects the times, has every
 * row of nodes sampled at them, and then records the step. One thread's workspace; transparent. */

/* Bounds on the map from the start of the piece to any time of the step, and on its error. */
struct map_bounds {
    struct square size, error;
};

struct node_signal {
    const struct step_series *series;
    struct node_grid *grid;
    size_t index;
    const double *truncation; /* [feature] of the present piece; set by the owner, ... */
    double accuracy;          /* ... and so is this */

    struct lane_samples samples; /* `count` is 0 if the step is not observed */
    size_t first;                /* the number of the first value */
    double *value, *result;    /* [count][feature][stride] the samples, and what is made of them */
    double *error, *allowance; /* [count][feature] */
    double *tau;
    size_t capacity;
    struct chebyshev *time;

    double *mean, *mean_error; /* [feature][stride] and [feature]; the sums over the piece */
    bool has_mean;
};

/* Borrows the series and the grid. */
void node_signal_init(struct node_signal *s, const struct step_series *series, struct node_grid *g,
                      size_t index);
void node_signal_fini(struct node_signal *s);

/* Returns the largest error of the times of the values in a step. */
double node_signal_find_time_error(const struct node_signal *s, const struct course_step *step);

/* Sets s->samples for a step whose series have been expanded. */
void node_signal_select_times(struct node_signal *s, const struct course_step *step);

/* Both return false if a result is not finite. */
[[nodiscard]] bool node_signal_record_step(struct node_signal *s, const struct course_step *step,
                                           const struct map_bounds *bounds, struct buf *out);
[[nodiscard]] bool node_signal_end_piece(struct node_signal *s, struct buf *out);

/* For a piece that was abandoned. */
void node_signal_forget_mean(struct node_signal *s);

#endif
