#ifndef COMMON_SOLVER_RUNGE_KUTTA_SEGMENT_H
#define COMMON_SOLVER_RUNGE_KUTTA_SEGMENT_H

#include "common/solver/runge_kutta/time_switches.h"

/* A *segment* is an interval of time in which no discrete variable changes (time_switches.h).
 * Discontinuities that belong to one instant (observers/instant.h) begin the same segment. */

struct segment {
    double inside;         /* a time just after that instant */
    double end, end_error; /* `end` is infinite if nothing changes before the final time */
};

/* One thread's workspace. The caller sets the first three members for each point. */
struct segment_finder {
    struct evaluator_inputs point;
    double initial_time, final_time;
    double *variable, *variable_error; /* [discrete variable] the results of the last call */

    const struct time_switches *switches;
    struct variable_values *state;
    struct switch_values *values;
    double **value_places, **error_places;
};

/* Borrows the switches. */
void segment_finder_init(struct segment_finder *f, const struct time_switches *switches);
void segment_finder_fini(struct segment_finder *f);

/* Returns the radius of the instant at this time, with the sign of the integration's direction. */
double segment_instant(const struct segment_finder *f, double time);

/* Sets the discrete variables to their values at exactly this time. Returns whether any changed. */
bool segment_probe(struct segment_finder *f, double time);

/* Finds the segment that begins at `time`, and sets the discrete variables. Returns false if the
 * argument of a switch is undefined or singular, or only touches its threshold. */
bool segment_find(struct segment_finder *f, double time, struct segment *out);

#endif
