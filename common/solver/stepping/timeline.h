#ifndef COMMON_SOLVER_STEPPING_TIMELINE_H
#define COMMON_SOLVER_STEPPING_TIMELINE_H

#include "common/solver/stepping/intervals.h"
#include "common/solver/stepping/time_switches.h"

/* Lists the jumps in t of one point, one after the other. They divide the time into *segments*, in
 * which no discrete variable changes (time_switches.h). Jumps that belong to one instant
 * (observers/instant.h) begin the same segment. Nothing jumps at the final time. */

struct segment {
    double inside;         /* a time just after that instant */
    double end, end_error; /* `end` is infinite if nothing changes before the final time */
};

/* Follows one point at a time. The caller sets the first three members for each point. */
struct timeline {
    struct evaluator_inputs point;
    double initial_time, final_time;
    double *variable, *variable_error; /* [discrete variable] the results of the last call */
    struct variable_values *state;     /* these variables by their numbers as states */

    const struct time_switches *switches;
    struct switch_values *values;
    struct search *search;     /* [group] */
    struct value_range *range; /* [node] */
    double **value_places, **error_places;
    size_t evaluations; /* of an argument or a bound so far, by which tests measure the work */
};

/* Borrows the switches. */
void timeline_init(struct timeline *l, const struct time_switches *switches);
void timeline_fini(struct timeline *l);

/* Returns the radius of the instant at this time, with the sign of the integration's direction. */
double timeline_instant(const struct timeline *l, double time);

/* Sets the discrete variables to their values at exactly this time. A variable is NaN where the
 * argument of its switch is undefined. */
void timeline_probe(struct timeline *l, double time);

/* After a probe at this time: returns the sign of the argument of a SWITCH_SIGN, or 0 if it passes
 * through 0 within the instant. */
double timeline_find_sign(const struct timeline *l, size_t number, double time);

/* Returns the segment that begins at `time`, and sets the discrete variables to their values in it.
 * That time is the initial one, or else the end of the last segment, with no probe in between. */
struct segment timeline_next(struct timeline *l, double time);

/* Whether the end of a segment is much less certain than an instant. An argument then only touches
 * its threshold, and rounding errors decide whether anything jumps. */
bool timeline_is_blurred(const struct timeline *l, const struct segment *s);

#endif
