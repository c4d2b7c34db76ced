#ifndef COMMON_SOLVER_LEGS_H
#define COMMON_SOLVER_LEGS_H

#include "common/outputs/strip.h"
#include "common/solver/drive/drive.h"
#include "common/solver/propagator/kernel.h"
#include "common/solver/sweep.h"

/* What happens on the way, for Hill's form with any coefficients and forces: z and z' at many times
 * are numbers like those of any job, solved by a sweep of their own. Between two of them, a *leg*,
 * z is the power series that the equation makes of its start, and the course (course/) sees it. */

struct legs; /* what all points share */

/* Borrows outputs. Refuses what looks beyond w.t, or has too many legs. */
int legs_create(const struct sweep_spec *spec, const struct drive *drive,
                const struct outputs *outputs, struct legs **out, struct err *err);
void legs_destroy(struct legs *l);

/* See sweep_table_adopt; the table is that of the job's drive. */
int legs_adopt(struct legs *l, const unsigned char *table, size_t len, struct err *err);

/* Estimated time of a point in nanoseconds. */
double legs_point_cost_ns(const struct legs *l);

struct legs_work; /* one thread's */

struct legs_work *legs_work_create(const struct legs *l, enum isa isa);
void legs_work_destroy(struct legs_work *w);

/* Fills the reductions of the strip's points at[0..count), (q[at[i]], a[at[i]]) as outputs see
 * them. `done` points came before; -1: yield stopped it. */
int legs_reduce(struct legs_work *w, struct strip *strip, const double *q, const double *a,
                const uint16_t *at, size_t count, solver_yield_fn *yield, void *arg, size_t done);

#endif
