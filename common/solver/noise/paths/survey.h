#ifndef COMMON_SOLVER_NOISE_PATHS_SURVEY_H
#define COMMON_SOLVER_NOISE_PATHS_SURVEY_H

#include "common/solver/method/cause.h"
#include "common/solver/noise/paths/level.h"

/* Tests whether the fine steps resolve the paths. Without that, two step sizes can agree and both
 * be wrong. There are eight ways in which this happens:
 *
 *   - Long steps average out a periodic force. The *roughness* of a rate is its mean square change
 *     within a step, relative to its variance. It is 2 if successive rates are unrelated.
 *   - A smooth path crosses a threshold and returns within one step. This is suspected wherever the
 *     tangents at the two ends of the step meet beyond the threshold.
 *   - A state is reset in most steps. Between two resets in one step, both sizes take the same
 *     Euler step.
 *   - The peaks of an output are only a few steps apart.
 *   - A step meets one of the hazards of hazards.h, or passes over a pulse (narrow_pulses.h).
 *   - The distribution of a state within one step of its edge (sde.h) converges too slowly, if the
 *     state returns from there. No threshold or singularity may lie in this *boundary layer*.
 *   - A path comes within one step of a target that is smaller than a step (small_targets.h).
 *   - Steps of any size jump over a pole of the drift, such as that of 1/r, which no path can pass.
 *
 * The first five are tested on the first block of paths, and the others on all. */

struct survey;

/* Borrows the scheme; returns owned. */
struct survey *survey_create(const struct scheme *s);
void survey_destroy(struct survey *s);
void survey_reset(struct survey *s);

/* Is called before each fine step. */
void survey_observe(struct survey *s, struct level *fine, double time, bool is_first_block);

/* Is called after each turn of a block. */
void survey_observe_poles(struct survey *s, struct level *fine, double time);

/* After the first block, returns the factor by which the steps should be multiplied; 1 if they
 * resolve the paths. */
double survey_judge(const struct survey *s, const struct level *fine);

/* The fine steps of an average path in the first block. */
double survey_mean_steps(const struct survey *s);

/* The largest difference of a state between two paths of the first block, at any time. */
double survey_find_spread(const struct survey *s, size_t state);

/* Whether the rate of a state has been 0 throughout the first block. */
bool survey_is_at_rest(const struct survey *s, size_t state);

/* Whether more than a few steps of the first block have met a hazard or skipped a pulse. */
bool survey_has_hazards(const struct survey *s);

/* Returns a cause if the statistic with this number among the observables depends on a boundary
 * layer or a small target, or if more than a few of the paths have passed a pole or met a hazard.
 */
cause_set survey_find_singularity(const struct survey *s, size_t statistic, double paths);

#endif
