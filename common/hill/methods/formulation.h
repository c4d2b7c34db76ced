#ifndef COMMON_HILL_METHODS_FORMULATION_H
#define COMMON_HILL_METHODS_FORMULATION_H

#include "common/hill/methods/problem/ivp.h"

/* Chooses the span over which a slice is integrated: one period, or all its times. */

/* An equation in Hill's form whose drive has a period that the job does not state is cheapest
 * to solve over that period, if its outputs span enough periods. Returns whether that is so, and
 * then sets *out to this formulation. */
bool formulation_prefers_period(const struct formulation *f, struct formulation *out);

/* The same for a nonlinear background whose period is not preferred, because the job starts late.
 * That formulation still serves if the whole span is too long. */
bool formulation_has_late_orbit(const struct formulation *f, struct formulation *out);

/* The converse: returns whether a stated period, which no output needs, is better ignored, and then
 * sets *out to the formulation over the whole span. */
bool formulation_prefers_span(const struct formulation *f, struct formulation *out);

/* Returns whether the reductions need no Taylor steps, given enough points. */
bool formulation_expects_extrema(const struct formulation *f);

/* Returns segments_max for a slice: more than a curve may always have if so many points
 * share the drive that the model plan would take longer, else 0. */
size_t formulation_limit_segments(const struct formulation *f);

/* Powers of the monodromy matrix amplify its errors, by up to the square of the number of periods
 * near a stability boundary. Returns whether they could still serve if the span is too long. */
bool formulation_allows_period(const struct formulation *f, struct formulation *out);

/* The Hill methods keep polynomials for each output time. Beyond this number of times they take
 * tens of megabytes, and each time costs more. */
enum { HILL_SHORT_SERIES = 16384 };

#endif
