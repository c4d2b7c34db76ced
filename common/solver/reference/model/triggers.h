#ifndef COMMON_SOLVER_REFERENCE_MODEL_TRIGGERS_H
#define COMMON_SOLVER_REFERENCE_MODEL_TRIGGERS_H

#include "common/solver/reference/model/modes.h"

/* The events of one instant. They fire in the order of the model, and those with the same condition
 * form a *group* that fires together. Functions that return a text return NULL, or why the
 * integration cannot go on. */

struct event_state {
    struct evaluator *reset; /* all new states; NULL if there are no resets */
    bool holds;              /* its condition */
    bool whole_holds;        /* of a first part: its compound condition */
    bool is_due, is_firing;
    bool has_risen;           /* it has become due in the last update */
    struct proximity arrival; /* of its condition, at the end of the last step */
};

struct events {
    struct flow *flow; /* borrowed */
    struct event_state *event;
    size_t fired;                 /* groups at this instant */
    bool stops;                   /* the firing group does */
    double time_error;            /* of this instant */
    double last_until;            /* the latest time that the last reset may really have */
    struct evaluator *start_code; /* of hybrid->occurs_at_start */
    double *scratch;
};

void triggers_init(struct events *e, struct flow *f);
void triggers_fini(struct events *e);

/* Finds the modes and the conditions at the initial time. */
const char *triggers_start(struct events *e);

/* Whether the truth value of an event's condition now depends on this part. */
bool triggers_depend_on(const struct events *e, size_t part);

/* Whether a reset or a stop may lie on either side of the current time. */
bool triggers_is_order_open(const struct events *e);

/* Begins an instant: updates the modes, and finds the events that are due. */
const char *triggers_detect(struct events *e);

/* Sets is_firing for the next group. Returns false if no event is due. */
bool triggers_select(struct events *e);

/* Applies the resets of that group, and finds the events that they trigger. */
const char *triggers_fire(struct events *e);

#endif
