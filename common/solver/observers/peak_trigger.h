#ifndef COMMON_SOLVER_OBSERVERS_PEAK_TRIGGER_H
#define COMMON_SOLVER_OBSERVERS_PEAK_TRIGGER_H

#include "common/solver/observers/window.h"
#include "common/solver/observers/zigzag.h"

/* The part of trigger.c that follows a TRIGGER_PEAK. It passes the knots of the signal's arcs to a
 * zigzag, so that a peak may also lie at a kink, a jump or a reset.
 *
 * The window selects peaks by their times, but does not limit their rises and falls. The signal is
 * therefore scanned from the initial time on. A peak is reported some steps after its time, with
 * the value that the observable's node had then. */

struct trigger_setup;

/* The top of a zigzag. */
struct summit {
    struct uncertain time, sample;
    bool is_corner; /* the signal has a slope there */
};

struct peak_lane {
    struct zigzag zigzag;
    struct window window; /* of the observable; that of the scanner is the whole span */
    struct uncertain drop;
    struct summit top;
    bool is_top_pending;    /* the top is the last knot, and has not been located yet */
    bool is_top_flat;       /* it lies on a plateau, on which the errors hide its time */
    struct uncertain last;  /* the signal at the last knot */
    struct uncertain reset; /* the time of the last one, or NaN */
    double flat_time;       /* for which the signal has changed by less than its error */
};

/* These do the work of their namesakes in trigger.h. */
void peak_trigger_plan(struct observer_plan *plan, const struct observable *what,
                       struct trigger_setup *setup);
[[nodiscard]] bool peak_trigger_start(struct observer *ob, size_t lane);
void peak_trigger_step(struct observer *ob, const struct dense_step *step, uint32_t lanes);
void peak_trigger_event(struct observer *ob, const struct dense_step *step, size_t lane,
                        size_t event);
[[nodiscard]] bool peak_trigger_begin_cycle(struct observer *ob, size_t lane,
                                            const struct limit_cycle *cycle, double *limit);

#endif
