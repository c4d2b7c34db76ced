#ifndef COMMON_SOLVER_OBSERVERS_SCANNER_H
#define COMMON_SOLVER_OBSERVERS_SCANNER_H

#include "common/solver/observers/window.h"
#include "common/solver/observers/sampler.h"

/* Divides a signal into monotonic arcs, step by step through a window. Extrema lie at the ends of
 * arcs, and an arc crosses a level at most once, so that nothing between two samples is missed.
 *
 * Steps in which the signal stays within the observer's quiet band are skipped. Of the others,
 * those with at most one turning point are divided by the kernel, and the rest lane by lane. */

struct knot {
    double s, value;
    double error;      /* of the value, including the effect of time_error */
    double time_error; /* of a window's end, an event or a discontinuity */
};

/* The arcs of one step on one lane. Values and errors are to be multiplied by 2^exponent. */
struct arcs {
    const struct dense_step *step;
    size_t lane;
    struct window_part part;
    int exponent;
    double error, slope; /* of the signal, and a bound on its derivative by s */
    int knot_count;      /* at least 2, or 1 for the value after a jump at the final time */
    struct knot knot[DENSE_ORDER_MAX + 2];
};

struct scanner {
    struct quiet_band band; /* set by the observer */
    struct step_summary summary;
    double last_due[OBSERVER_LANES_MAX];    /* the window's end times the direction */
    double start_error[OBSERVER_LANES_MAX]; /* of the time at which the next step starts */
    uint32_t starts_at_kink;                /* see struct dense_step */
    struct window window[OBSERVER_LANES_MAX];
    size_t signal;
    struct sampler final; /* zeros unless the signal may jump at the final time */
};

/* Requests what a scanner of the node reads, and returns its signal. */
size_t scanner_plan(struct observer_plan *plan, node_id node);

void scanner_init(struct scanner *s, const struct observer *ob, size_t signal);

/* Also accepts a scanner of zeros. */
void scanner_fini(struct scanner *s);

/* Starts the window, with an empty band. Returns false after marking the point as failed. */
bool scanner_start(struct scanner *s, struct observer *ob, size_t lane);

/* After that, extends it as window_widen does. */
[[nodiscard]] bool scanner_widen(struct scanner *s, struct observer *ob, size_t lane);

typedef void arcs_visitor(struct observer *ob, const struct arcs *arcs);

/* Calls `visit` for each of the lanes that is not quiet. A window's last step is never quiet. */
void scanner_step(struct scanner *s, struct observer *ob, const struct dense_step *step,
                  uint32_t lanes, arcs_visitor *visit);

/* Copies the polynomial of the arcs to c[DENSE_ORDER_MAX + 1], and returns its degree. */
int scanner_polynomial(const struct scanner *s, const struct observer *ob, const struct arcs *arcs,
                       double *c);

/* Returns how far in s a crossing of a level moves if the polynomial has the `error`, or infinity
 * if the curvature could prevent the crossing. */
double scanner_crossing_error(const double *c, int degree, double s, double error);

/* Returns the time of an extremum at a knot. It is a corner if the signal has a slope there. */
struct uncertain scanner_locate_extremum(const struct scanner *s, const struct observer *ob,
                                         const struct arcs *arcs, const struct knot *k,
                                         bool *is_corner);

static inline void scanner_set_band(struct scanner *s, size_t lane, double low, double high)
{
    s->band.low[lane] = low;
    s->band.high[lane] = high;
}

#endif
