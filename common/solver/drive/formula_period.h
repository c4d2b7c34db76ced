#ifndef COMMON_SOLVER_DRIVE_FORMULA_PERIOD_H
#define COMMON_SOLVER_DRIVE_FORMULA_PERIOD_H

#include "common/solver/drive/spec.h"

/* The period of the explicit time dependence of w, u, v, the damping, the forcing term and the
 * background's equations, derived from their formulas. */

struct formula_period {
    enum { FORMULA_CONSTANT, FORMULA_PERIODIC, FORMULA_UNKNOWN } kind;
    double period;           /* if periodic; it may be a multiple of the shortest one */
    bool has_zero_amplitude; /* a term that is multiplied by zero was included */
    bool uses_background;    /* a coefficient depends on y */
};

/* Without `always_background`, the background's equations count only if a coefficient uses y. */
struct formula_period formula_period_find(const struct sweep_spec *spec, bool always_background);

/* Returns a period of the coefficients, or 0. Terms with an amplitude of 0 need not have it. */
double formula_period_of_terms(const struct sweep_spec *spec);

/* Proves that formulas have a period during some time, although they contain terms without it. A
 * pulse or a ramp is constant to machine precision before and after its own time, which interval
 * arithmetic shows. The background counts as periodic. */
struct period_proof;

/* Borrows the spec, and takes the period from it. Returns owned. */
struct period_proof *period_proof_create(const struct sweep_spec *spec);
void period_proof_destroy(struct period_proof *p);

/* Returns false if the proof fails for the times [from, to]; it may succeed for parts of them. */
bool period_proof_holds(struct period_proof *p, double from, double to);

#endif
