#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_PROBES_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_PROBES_H

#include "common/solver/noise/single_runs/run_block.h"

/* Measures whether the steps of a block are short enough. Each measurement gives the *excess* of a
 * lane: the factor by which its step is too long. None of them changes the runs.
 *
 * A *probe* compares the next step with its two halves. Many probes are averaged, and give the
 * error of a step relative to the motion during that step.
 *
 * That does not suffice for a system with a long memory. A resonance with the quality factor Q
 * accumulates the errors of Q periods, as a numerical damping and as a shift of its frequency. The
 * test of the *memory* therefore follows the error of one step through many further steps.
 *
 * Nor do the probes see a rare step that lands in a steep force, and throws the state far away.
 * Every step therefore reports its overshoot (scheme.h). */

struct probes;

/* Returns the factor by which the steps are shorter than at the default tolerance. */
double probes_find_strictness(double tolerance);

/* Borrows the block; returns owned. */
struct probes *probes_create(struct run_block *b, double tolerance);
void probes_destroy(struct probes *p);

/* Whether the drift or the signal of a mean has a jump, at which the errors may fall slowly. */
bool probes_meet_jumps(const struct probes *p);

/* Forgets the probes of a lane. */
void probes_reset(struct probes *p, uint64_t lane);

/* Probes the next step of all lanes. The probe stands for `weight` steps. */
void probes_take(struct probes *p, double weight);

/* Returns the excess of a lane, from its probes and its crossings of thresholds since the reset. */
double probes_judge(const struct probes *p, uint64_t lane);

/* Returns the largest overshoot of a lane or its twin since the reset, over the harmless one.
 * A step over a narrow pulse counts as an infinite one. */
double probes_judge_overshoots(const struct probes *p, uint64_t lane);

/* Sets excess[lane] for the errors that all steps so far can have accumulated. Returns false if the
 * work was cancelled. */
bool probes_test_memory(struct probes *p, double *excess);

#endif
