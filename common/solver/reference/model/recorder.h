#ifndef COMMON_SOLVER_REFERENCE_MODEL_RECORDER_H
#define COMMON_SOLVER_REFERENCE_MODEL_RECORDER_H

#include "common/solver/observers/crossing_list.h"
#include "common/solver/observers/zigzag.h"
#include "common/solver/reference/model/triggers.h"

/* A recorder computes one observable. Steps end at all output times, crossings and extrema, so it
 * needs only the ends of steps. A result that the errors leave undecided gets an infinite error.
 *
 * At each instant the integrator calls recorder_arrive, then recorder_note_events before each group
 * of events fires, and then recorder_depart. */

struct measurement {
    double value, error;
};

/* Of one point. Starts as zeros. */
struct recording {
    enum { RECORDING_WAITS, RECORDING_OPEN, RECORDING_DONE } phase;
    struct measurement from, to; /* the window */
    bool opens_late;             /* after the events at `from`, unless that end is closed */
    bool closes_late;            /* after the events at `to` */
    bool is_undecided;
    struct measurement result;
    size_t count; /* of the entries so far */

    /* samples.c */
    struct variable_values times;
    struct measurement next, period; /* `next` is the time of sample number `index` */
    double index;

    /* reductions.c */
    double step_start;
    struct measurement departure, departure_signal, best;
    double bound; /* on an extremum, or the largest share of an integral in an unresolved step */

    /* crossings.c */
    double side, changed_at;
    struct proximity arrival;
    struct crossing_list crossings; /* of a frequency */

    /* peak_recorder.c */
    struct zigzag zigzag;
    struct measurement peak_window[2], drop;
    struct measurement top; /* the observable's node there */
};

struct recorder {
    struct flow *flow;     /* borrowed */
    struct events *events; /* borrowed */
    const struct recorder_kind *kind;
    size_t index; /* of the observable */
    /* The observable that determines the times: the same one, except for OBSERVE_VALUE_AT. */
    const struct observable *timing;
    struct signed_guard guard;                   /* of `timing` */
    struct evaluator *signal, *time, *from, *to; /* NULL where there is no such node */
    struct evaluator *drop, *distance;           /* the same */
    double *ring;  /* [2][depth] the entries behind the digest of a section; otherwise NULL */
    double *error; /* [state_count] scratch */
    struct recording now;
};

/* All functions except `start` are called only while the window is open. Any may be NULL. */
struct recorder_kind {
    bool (*start)(struct recorder *r); /* returns false if its times are not valid */
    void (*arrive)(struct recorder *r);
    void (*note_events)(struct recorder *r);
    void (*depart)(struct recorder *r);
    void (*close)(struct recorder *r);
};

extern const struct recorder_kind value_recorder, series_recorder, strobe_recorder, end_recorder,
    extremum_recorder, mean_recorder, crossing_recorder, event_recorder, peak_recorder;

void recorder_init(struct recorder *r, struct events *events, size_t observable);
void recorder_fini(struct recorder *r);

/* Makes the observable undefined and finds its window. Fails the point if it cannot be computed. */
void recorder_start(struct recorder *r, struct variable_values times);
/* The next time at which a step must end; infinite once the observable is complete. */
double recorder_next_time(const struct recorder *r);

void recorder_arrive(struct recorder *r);
void recorder_note_events(struct recorder *r);
void recorder_depart(struct recorder *r);
/* To be called if the integration fails. */
void recorder_abandon(struct recorder *r);

/* ---- for the kinds ---- */

bool recorder_has_reached(const struct recorder *r, double t);
struct measurement recorder_evaluate_constant(struct recorder *r, struct evaluator *code);
/* Returns the observable's node as it was written, or the time if it has none. */
struct measurement recorder_read(struct recorder *r, double time_error);
/* Appends an entry to the observable, which keeps the last ones. */
void recorder_append(struct recorder *r, struct measurement x);
/* Completes the observable with the entries so far. */
void recorder_finish(struct recorder *r);

#endif
