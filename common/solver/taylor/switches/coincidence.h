#ifndef COMMON_SOLVER_TAYLOR_SWITCHES_COINCIDENCE_H
#define COMMON_SOLVER_TAYLOR_SWITCHES_COINCIDENCE_H

#include "common/solver/taylor/step/work.h"

/* Two events *coincide* if their times agree within their errors, so that either may come first in
 * the exact solution. Whatever depends on that order gets an infinite error. Events of one instant
 * (observers/instant.h) that occur in the listed order are accepted. */

/* After firing_select: sets `coincident`, and makes the lane unreliable if the order may change the
 * trajectory. */
void coincidence_check(struct system_work *w, size_t k);

/* Before the observers see an event: marks the observables that depend on the order although the
 * trajectory does not. */
void coincidence_mark_observables(struct system_work *w, size_t event, size_t k);

/* After a jump, once the new rates are known: makes the events due whose thresholds the states have
 * reached in this instant, and on which they now rest. No later step would find those crossings. */
void coincidence_catch_arrivals(struct system_work *w, size_t k);

#endif
