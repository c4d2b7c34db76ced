#ifndef COMMON_HILL_DRIVE_Y_SWITCHES_H
#define COMMON_HILL_DRIVE_Y_SWITCHES_H

#include "common/numeric/gauss.h"
#include "common/hill/drive/term.h"

/* Where the rates of a system (y_system.h) are not smooth because of where its state is: arguments
 * of abs, step, floor and the like, each of which is on one side of a level, or between two, until
 * a step ends at its crossing. Those of t alone are found by breaks_find. */

struct y_switches {
    struct y_switch *list;
    size_t count;
    struct term **features; /* arguments of exp, tanh and the like that depend on the state */
    size_t feature_count;
};

void y_switches_init(struct y_switches *s, struct term *const *rates, size_t count);
void y_switches_fini(struct y_switches *s);

/* Takes the sides on which they are at a state; in[]: t and the variables. */
void y_switches_start(struct y_switches *s, const double *in);

/* The first place at which an argument leaves its side, as a share of the step (a little more than
 * 1 at most); INFINITY where none does. *off: by how much roundings of the argument may move it.
 * in[]: t and the variables at the points of the step. */
double y_switches_cross(struct y_switches *s, const struct gauss *g, const double *const *in,
                        double *off);

/* Whether a rate may have a peak between the points of the step (peak.h). */
bool y_switches_hide_peak(const struct y_switches *s, const struct gauss *g,
                          const double *const *in);

/* Whether one that was found within the step makes a rate jump. */
int y_switches_jump(const struct y_switches *s);

/* Moves those to the other side that y_switches_cross found within `near` (a share of the step) of
 * that place. */
void y_switches_pass(struct y_switches *s, double place, double near);

#endif
