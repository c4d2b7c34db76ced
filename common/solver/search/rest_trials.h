#ifndef COMMON_SOLVER_SEARCH_REST_TRIALS_H
#define COMMON_SOLVER_SEARCH_REST_TRIALS_H

#include "common/solver/search/points.h"

/* The further searches and checks that a start from rest may need, because of its latches, pulses
 * and stimuli (model/builder/search/stages.h). Any other steady state is searched once. */

/* Replaces the start of each active point by its steady state, or ends the point. */
typedef void rest_search_fn(void *arg);

/* Searches first with the latches as they start, and lets them act only at the points that then
 * have no rest. Fails the points whose rest is another one without the pulses. */
void rest_trials_run(struct search_points *p, rest_search_fn *search, void *arg);

/* Fails the points at which adding the stimuli to the rest differs from setting the variables. */
void rest_trials_check_stimuli(struct search_points *p);

#endif
