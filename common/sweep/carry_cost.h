#ifndef COMMON_SWEEP_CARRY_COST_H
#define COMMON_SWEEP_CARRY_COST_H

#include "common/sweep/probe.h"

/* Measures the mean cost of a point of a job with "carry" whose lines are too long to be solved as
 * samples. Takes about a second of processor time, and stops when clock->now_ns reaches `last_ns`.
 * At most `lines` lines of a tile are solved together. Returns 0 if nothing could be measured. */
double carry_cost_measure(const struct job *job, size_t lines, const struct probe_clock *clock,
                          int64_t last_ns);

#endif
