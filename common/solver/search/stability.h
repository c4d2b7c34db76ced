#ifndef COMMON_SOLVER_SEARCH_STABILITY_H
#define COMMON_SOLVER_SEARCH_STABILITY_H

#include "common/solver/search/points.h"

/* The linear stability of a steady state. One thread's workspace. */

struct stability;

/* Borrows the context. */
struct stability *stability_create(struct search_context *c);

/* Writes mu, stable and the eigenvalues to a point's parameters. `jacobian` is that of
 * SEARCH_SHOOTING, followed by its diagonal, and `cycle` is the period of an orbit. */
void stability_analyse(struct stability *s, const struct ball *jacobian, struct ball cycle,
                       struct ball *parameter);

/* Replaces those results of a limit cycle that are more accurate from `transverse`, the outputs of
 * SEARCH_TRANSVERSE. */
void stability_refine(struct stability *s, const struct ball *jacobian,
                      const struct ball *transverse, struct ball cycle, struct ball *parameter);

#endif
