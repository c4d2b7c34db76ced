#ifndef COMMON_SWEEP_EXTRAPOLATION_H
#define COMMON_SWEEP_EXTRAPOLATION_H

#include <stdbool.h>

/* Predicts the time of a trial that is too long to be finished, from the rate at which its points
 * advance through their time spans. That rate is measured over three intervals, which begin once
 * the solver has selected its steps. The first interval is left to the transient. */

enum { EXTRAPOLATION_MARKS = 4 };

/* Initialise it with zeros. */
struct extrapolation {
    struct extrapolation_mark {
        double ns, fraction;
    } mark[EXTRAPOLATION_MARKS]; /* the ends of the intervals */
    unsigned count;
};

/* Notes that this fraction of the trial is done after `ns`. Returns whether enough is known. */
bool extrapolation_note(struct extrapolation *e, double ns, double fraction);

/* Returns the time of the whole trial. Returns 0 if too little is known, or if the rate is still
 * growing quickly, as it does while a stiff system settles. */
double extrapolation_predict_ns(const struct extrapolation *e);

#endif
