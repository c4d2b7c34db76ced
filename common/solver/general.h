#ifndef COMMON_SOLVER_GENERAL_H
#define COMMON_SOLVER_GENERAL_H

#include "common/outputs/fields.h"
#include "common/solver/drive/drive.h"
#include "common/solver/propagator/kernel.h"
#include "common/solver/sweep.h"

/* Point by point integration of the equations that are not affine in (a, q), or that are asked to
 * carry y along, and of all whose outputs have reductions: what a sweep and its blocks have to do
 * with common/solver/ode. */

struct general; /* what all points share; immutable once made */

/* Borrows drive and outputs. y of a coupled equation is brought from y.t to `from` here. */
int general_create(const struct sweep_spec *spec, const struct drive *drive,
                   const struct outputs *outputs, struct general **out, struct err *err);
void general_destroy(struct general *g);

/* To be called when the drive's values have changed. */
void general_refresh(struct general *g);

/* Chooses steps with which most points of the grid are solved at the first try, from some that are
 * tried; to be called when the sweep is whole, and after general_refresh. */
void general_tune(struct general *g, const struct sweep *s);

/* Estimated time of one point in nanoseconds, from some that are tried. */
double general_point_cost_ns(const struct general *g, const struct sweep *s);

struct general_work; /* one thread's */

struct general_work *general_work_create(const struct general *g, const struct sweep *s,
                                         enum isa isa);
void general_work_destroy(struct general_work *w);

/* See solver_block. */
int general_block(struct general_work *w, const struct block *b, struct fields *out,
                  const struct target *to, solver_yield_fn *yield, void *arg);
/* See solver_points. */
int general_points(struct general_work *w, size_t count, const double *q, const double *a,
                   struct fields *out, const struct target *to, solver_yield_fn *yield, void *arg);

/* Solves the strip's points at[0..count), (q[at[i]], a[at[i]]), for its reductions: number i of
 * `of` gets what the general one's outputs have as number i. fault: why there is none. `done`
 * points came before; -1: yield stopped it. */
int general_reduce(struct general_work *w, struct strip *strip, const double *q, const double *a,
                   const uint16_t *at, size_t count, const struct outputs *of,
                   char (*fault)[FAULT_BYTES], solver_yield_fn *yield, void *arg, size_t done);

#endif
