#ifndef COMMON_MODEL_ANALYSIS_STATE_USE_H
#define COMMON_MODEL_ANALYSIS_STATE_USE_H

#include "common/model/model.h"

/* The states that occur in the expressions of events and observables. Unlike the pattern of a
 * Jacobian, this includes those that occur only in a switch. Transparent. */
struct state_use {
    /* [event][state], for the first part of each event */
    bool *condition;  /* in any of its comparisons */
    bool *rate;       /* in the right-hand sides of those states */
    bool *reset;      /* in its new values */
    bool *observable; /* [observable][state] in its signal, or in what determines its time */
};

void state_use_init(struct state_use *use, const struct model *m);
/* Also accepts a structure of zeros. */
void state_use_fini(struct state_use *use);

#endif
