#ifndef COMMON_HILL_DRIVE_PERIOD_PROOF_H
#define COMMON_HILL_DRIVE_PERIOD_PROOF_H

#include "common/hill/drive/spec.h"

/* Proves that formulas have a period during some time, although they contain terms without it. A
 * pulse or a ramp is constant to machine precision before and after its own time, which interval
 * arithmetic shows. The background counts as periodic. */
struct period_proof;

/* Borrows the spec, and takes the period from it. Returns owned. */
struct period_proof *period_proof_create(const struct drive_spec *spec);
void period_proof_destroy(struct period_proof *p);

/* Returns false if the proof fails for the times [from, to]; it may succeed for parts of them. */
bool period_proof_holds(struct period_proof *p, double from, double to);

#endif
