#ifndef COMMON_SOLVER_OBSERVERS_WINDOW_H
#define COMMON_SOLVER_OBSERVERS_WINDOW_H

#include "common/solver/observers/observer.h"

/* The interval of time that a reduction covers: its bounds, clipped to the model's times. */

struct window {
    struct uncertain begin, end; /* in the direction of integration */
    /* Its first and its last step are the first ones to reach these times. They lie just inside the
     * window, which so excludes the jumps at its bounds (instant.h), or just outside a closed end.
     */
    double opens, closes;
    bool includes_end; /* that is the final time, and not a bound */
};

/* Finds the observer's window on a lane, extends the integration to its end and waits for its
 * beginning. Returns false after marking the point as failed. */
bool window_start(struct window *w, struct observer *ob, size_t lane);

/* After that, extends the window and the integration to the whole span of the model's times. */
[[nodiscard]] bool window_widen(struct window *w, struct observer *ob, size_t lane);

/* As begin_cycle of struct observer_kind, for an observer that needs one whole cycle in its window.
 */
static inline bool window_begin_cycle(const struct window *w, const struct observer *ob,
                                      size_t lane, const struct limit_cycle *cycle, double *limit)
{
    const bool has_begun = observer_precedes(ob, lane, w->opens, cycle->start);
    *limit = has_begun ? w->closes : w->begin.value;
    return has_begun;
}

/* The part of a step that lies in the window, from s = from to s = to. */
struct window_part {
    double from, to;
    bool is_first, is_last; /* the step contains the window's beginning, its end */
};

/* The step must reach the window. */
static inline struct window_part window_clip(const struct window *w, const struct observer *ob,
                                             const struct dense_step *step, size_t lane)
{
    const double start = step->start[lane], end = step->end[lane];
    struct window_part part = {0, 1, !observer_precedes(ob, lane, w->opens, start),
                               !observer_precedes(ob, lane, end, w->closes)};
    if (observer_precedes(ob, lane, start, w->begin.value))
        part.from = (w->begin.value - start) / (end - start);
    if (observer_precedes(ob, lane, w->end.value, end))
        part.to = (w->end.value - start) / (end - start);
    return part;
}

#endif
