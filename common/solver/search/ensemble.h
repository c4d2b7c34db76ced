#ifndef COMMON_SOLVER_SEARCH_ENSEMBLE_H
#define COMMON_SOLVER_SEARCH_ENSEMBLE_H

#include "common/solver/search/approach.h"

/* Tests a solution that a sensitive transient (transient.h) has reached. The course of transient
 * chaos cannot be predicted, but its outcome can if only one attractor follows it.
 *
 * Each *member* of the ensemble repeats the transient with another small perturbation of the rates,
 * and is then continued without it. All members must converge to the solution. The test is
 * statistical: it misses a second attractor that takes the share p of them with the probability
 * (1 - p)^64.
 *
 * The members would also agree if the exact solution stayed on a repelling invariant set, from
 * which all perturbations lead to one attractor. So the sensitivity must be shown to be chaos. A
 * member has a *twin* with almost the same perturbation. Twins leave an invariant set together,
 * whereas chaos separates them. One thread's workspace. */

struct ensembles;

/* Borrows the approaches. */
struct ensembles *ensembles_create(struct approaches *approaches);

/* Tests the confirmed approaches that have a sensitive transient. Those that do not pass get the
 * status APPROACH_UNDECIDED. */
void ensembles_solve(struct ensembles *all);

#endif
