#ifndef COMMON_MODEL_ANALYSIS_ANALYTICITY_H
#define COMMON_MODEL_ANALYSIS_ANALYTICITY_H

#include "common/model/model.h"

/* Decides whether the observables are analytic in some parameters wherever the coefficients are.
 * That holds if
 *
 * - every state that depends on them is linear in itself and in the states that it acts on;
 * - they and those states enter only operations that are analytic apart from poles and kinks;
 * - they move no jump, event or time of an observable.
 *
 * The states that do not depend on them may be nonlinear or discontinuous. */

#define ANALYTIC_STATES_MAX 64

/* `parameters` has a bit for each. source[i] receives a bit for state i and for each state on which
 * it depends, or 0 if it does not depend on the parameters. States with equal sources form a
 * *loop*. Returns an owned array of flags for the nodes that depend on the parameters, or NULL. */
bool *analyticity_analyse(const struct model *m, uint64_t parameters, uint64_t *source);

#endif
