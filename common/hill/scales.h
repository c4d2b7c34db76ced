#ifndef COMMON_HILL_SCALES_H
#define COMMON_HILL_SCALES_H

#include "common/model/model.h"

/* The time scales of an oscillator, from which the planner estimates its number of steps. Rates are
 * read from the Jacobian at a few times, and at states near the initial one. */
enum scale {
    SCALE_START,
    SCALE_END,       /* the latest time that an observable needs */
    SCALE_PERIOD,    /* of the coefficients; 0: none */
    SCALE_FREQUENCY, /* of the oscillator */
    SCALE_DECAY,
    SCALE_DRIVE, /* the frequency of the coefficients */
    SCALE_PEAK,  /* the largest frequency or decay rate at the ends and in the middle of the span */
    SCALE_INITIAL_RATES, /* the sum of the right-hand sides; not finite at a singular start */
    SCALE_LATER_RATES,   /* the same at a later time */
    SCALES
};

/* Adds the scales to the graph of the model, as point nodes. */
void scales_find(struct model *m, node_id scale[SCALES]);

#endif
