#ifndef COMMON_SOLVER_OBSERVERS_TRIGGER_H
#define COMMON_SOLVER_OBSERVERS_TRIGGER_H

#include "common/solver/observers/peak_trigger.h"
#include "common/solver/observers/peel.h"
#include "common/solver/observers/scanner.h"

/* Follows a trigger (a condition, the zeros or peaks of a node, or an event) through a window, and
 * tells an observer what happens, in the order of time.
 *
 * The transitions are those of the computed trajectory. Where the node is within its error of zero,
 * the true trajectory may have more or fewer. Such an *undecided zone* is reported as a doubt
 * unless the node passes straight through it. */

struct transition {
    enum transition_kind {
        TRANSITION_HOLDS,  /* the condition is true at the beginning of the window */
        TRANSITION_FIRES,  /* it becomes true, the node crosses zero, or the peak or event occurs */
        TRANSITION_CEASES, /* the condition becomes false, or the window ends while it is true */
        TRANSITION_DOUBT,
    } kind;
    const struct dense_step *step;
    size_t lane;
    /* Increases with time. A doubt has the same number as the transitions in its zone. */
    size_t zone;
    double doubt; /* how many firings may be missing or spurious; infinite if that is unknown */
    /* Private: the time is `time`, unless it is still to be found on the arc that ends at `knot`.
     */
    struct uncertain time;
    const struct arcs *arcs;
    const struct knot *knot;
    double level, error;
    const struct uncertain *sample; /* of the observable's node, if the time precedes the step */
};

typedef void transition_handler(struct observer *ob, const struct transition *t);

/* The setup of an observer with a trigger. */
struct trigger_setup {
    struct peeled f;
    size_t signal, level; /* the level of a peak is its drop */
    size_t drift;         /* the slot of periodicity_find_drift, or NO_SLOT */
    bool may_jump;        /* of a peak: its signal or the observable's node, between two steps */
    bool reads_resets;    /* of a peak: an event may change the observable's node */
};

struct trigger_lane {
    int computed; /* the side of zero on which the computed node is; 0 at first */
    int certain;  /* the last side that was beyond the error; 0 at first and after an exact zero */
    size_t zone;
    bool in_zone;
    bool is_exact;   /* the zone began at an exact zero, or at an event with this condition */
    bool is_lost;    /* the zone has been reported with an infinite doubt */
    int heading;     /* of the last arc */
    int turns;       /* in the zone */
    double previous; /* the node at the last knot */
    double zone_from, zone_to,
        zone_reach; /* its undecided knots' times, and the last one's error */
    double longest_step;
    int cycle_side; /* at the start of a limit cycle: `computed`, or the heading toward a peak */
    double cycle_start;
    struct uncertain cycle_length;
};

/* The workspace of an observer with a trigger must begin with this. */
struct trigger_follower {
    struct scanner scanner;
    struct trigger_lane lane[OBSERVER_LANES_MAX];
    struct peak_lane *peak; /* [lane] NULL unless the trigger is a peak */
    transition_handler *handle;
};

/* These implement the functions of struct observer_kind. The observer is completed at the
 * end of its window. */
void trigger_plan(struct observer_plan *plan, const struct observable *what, void *own);
void trigger_create(struct observer *ob);
void trigger_destroy(struct observer *ob);
bool trigger_start(struct observer *ob, size_t lane, transition_handler *handle);
void trigger_step(struct observer *ob, const struct dense_step *step, uint32_t lanes);
void trigger_event(struct observer *ob, const struct dense_step *step, size_t lane, size_t event);
/* A skip leaves at least one cycle of the window, which has the last transitions. */
bool trigger_begin_cycle(struct observer *ob, size_t lane, const struct limit_cycle *cycle,
                         double *limit);

/* Accounts for a skip in the trigger itself. Returns the time that has been skipped. */
struct uncertain trigger_skip_cycles(struct observer *ob, size_t lane,
                                     const struct cycle_skip *skip);

/* Returns how much the observable's node drifts in a time, if the states repeat themselves. */
struct uncertain trigger_find_drift(const struct observer *ob, size_t lane, struct uncertain time);

/* At the end of that cycle: whether its repetitions certainly have as many transitions. */
bool trigger_closes_cycle(const struct observer *ob, size_t lane);

/* Whether no doubt about the transitions so far is still to come. */
bool trigger_is_settled(const struct observer *ob, size_t lane);

/* Returns the time of a transition. Unless it is a doubt or a peak, the time lies in its step. */
struct uncertain transition_time(struct observer *ob, const struct transition *t);

/* Returns the observable's node at a transition. The observer must have a sampler. */
struct uncertain transition_sample(struct observer *ob, const struct transition *t);

static inline struct uncertain uncertain_add(struct uncertain a, struct uncertain b)
{
    const double sum = a.value + b.value;
    return (struct uncertain){sum, a.error + b.error + (b.value != 0 ? 0x1p-53 * fabs(sum) : 0)};
}

/* ---- for peak_trigger.c ---- */

void trigger_report(struct observer *ob, struct transition *t);

/* The cause is CAUSE_NONE if the doubt follows from an infinite error, or from an earlier doubt. */
void trigger_report_doubt(struct observer *ob, const struct dense_step *step, size_t lane,
                          double time, double doubt, cause_set cause);

#endif
