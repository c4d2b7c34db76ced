#ifndef COMMON_HILL_METHODS_PROPAGATOR_LANES_H
#define COMMON_HILL_METHODS_PROPAGATOR_LANES_H

#include "common/hill/methods/propagator/workspace.h"
#include "common/hill/methods/propagator/levels.h"

/* Solves up to 32 points of one row (one q) at one level, and judges the result. */

struct lanes_work;

/* Borrows all. levels may be NULL where no level is turned to. */
struct lanes_work *lanes_create(const struct ivp *ivp, struct levels *levels,
                                const struct kernel *kernel);
void lanes_destroy(struct lanes_work *w);

/* The rows that will be turned to next at a level, at most WORKSPACE_ROWS: to be made together. */
void lanes_ahead(struct lanes_work *w, enum level level, const double *q, size_t n);

/* Turns to points with a q each, that of the strip's point i being q[i], at a level; 0 when there
 * is no such level. Borrows q until the next turn. */
int lanes_each(struct lanes_work *w, enum level level, const double *q);

/* Turns to a row at a level; 0 when there is no such level. */
int lanes_row(struct lanes_work *w, enum level level, double q);

/* Solves the points at[0..n), n <= 32, of the strip on the row and level at hand and stores their
 * quantities. Lists those whose error leaves the tolerance in again[] and returns their number: a
 * finer level may do better. */
size_t lanes_sweep(struct lanes_work *w, struct strip *strip, const uint16_t *at, size_t n,
                   uint16_t *again);

#endif
