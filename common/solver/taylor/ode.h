#ifndef COMMON_SOLVER_TAYLOR_ODE_H
#define COMMON_SOLVER_TAYLOR_ODE_H

#include "common/outputs/fields.h"
#include "common/outputs/outputs.h"

/* Second-order equations, point by point:
 *
 *   general   z'' = ddz(t, z, z', a, q, w), any expression, with a w(t) that is given as series
 *   coupled   y'' = -f(t) y is integrated along with z and w is computed from this y, for Hill's
 *             form, z'' + damping z' + [u + a v + q w] z = 0, or for ddz
 *   Hill      the same form with a w(t) that is given; y goes along where u, v or damping need it
 *
 * Hill's form may have a force, force[0] + a force[1] + q force[2], on its right-hand side.
 *
 * Taylor's series (taylor.h) over 32 lanes, each with a time and a step of its own. A lane whose
 * point is done takes the next point. Pure: it opens nothing, prints nothing, reads no clock.
 *
 * A point ends with a reason where no step is small enough (a singularity), where ddz is not a
 * number, or when ODE_STEPS steps were not enough; its neighbours go on. Beyond ODE_LARGE it has
 * overflowed: its numbers are infinite. */

#define ODE_STEPS 250000
#define ODE_LARGE 1e150 /* the squares of errors are kept */

/* All pointers are borrowed until ode_create returns. */
struct ode_spec {
    struct formula_bindings bindings;
    const struct formula *ddz;             /* of t, z, dz, a, q, w; NULL: Hill's form */
    const struct formula *f;               /* of t; NULL where y is not carried along */
    const struct formula *w;               /* coupled: of t, y, dy; NULL: ode_take_drive gives it */
    const struct formula *u, *v, *damping; /* of t, y, dy; NULL: 0, 1, 0 */
    const struct formula *force[3];        /* the same; NULL: 0 */
    double y_from, y_start[2], y_start_error[2];
    double from, tolerance;
    bool has_amplitude_norm; /* see struct sweep_spec */
    double background_lost; /* see struct drive */
    const double *breaks; /* times at which steps end, increasing */
    size_t break_count;
};

struct ode; /* what all points share; immutable once made */

/* Borrows outputs. On failure err has the path of the key. */
int ode_create(const struct ode_spec *spec, const struct outputs *outputs, struct ode **out,
               struct err *err);
void ode_destroy(struct ode *o);

/* w between two joints: a Legendre series of n terms, and the mean error of that. */
struct ode_segment {
    double t0, t1, error;
    const double *coef;
    int n;
};

/* Copies what it needs of w; to be called once before there is any work, and when w has changed. */
void ode_take_drive(struct ode *o, const struct ode_segment *segments, size_t count);

/* ---- points ---- */

#define ODE_BATCH 4096 /* points on their way through the lanes; a multiple of STRIP */

/* Points to be solved, and what comes of them; see struct points. Numbers of quantity j of point i
 * are at ode_batch_at(b, j, i): each STRIP points together. */
struct ode_batch {
    size_t count, quantities;
    double q[ODE_BATCH], a[ODE_BATCH], start[2][ODE_BATCH], start_error[2][ODE_BATCH];
    const double *seen[2]; /* a and q as outputs see them; borrowed */
    double *value, *error;
    size_t capacity; /* points that `value`, `error` and `fault` have room for */
    unsigned char limited[ODE_BATCH];
    bool is_referred[ODE_BATCH]; /* its errors are infinite, perhaps needlessly */
    char (*fault)[FAULT_BYTES]; /* [capacity] */
};

struct ode_batch *ode_batch_create(const struct outputs *outputs);
void ode_batch_destroy(struct ode_batch *b);

/* Makes room for the results of `count` points; ode_work_solve calls it. */
void ode_batch_reserve(struct ode_batch *b);

static inline size_t ode_batch_at(const struct ode_batch *b, size_t quantity, size_t point)
{
    return (point / STRIP * b->quantities + quantity) * STRIP + point % STRIP;
}

struct ode_work; /* one thread's */

struct ode_work *ode_work_create(const struct ode *o, enum isa isa);
void ode_work_destroy(struct ode_work *w);

/* Called between slices of work with the number of points that are done; non-zero stops it. */
typedef int ode_yield_fn(void *arg, size_t points_done);

/* Returns -1 when yield stopped it; `done` points came before this batch. */
int ode_work_solve(struct ode_work *w, struct ode_batch *batch, ode_yield_fn *yield, void *arg,
                   size_t done);

/* From now on, w does not repeat points that miss the tolerance; ode_tune would ignore that. */
void ode_work_begin_trial(struct ode_work *w);

/* The steps with which `o` begins a point become such that most of those that w has solved would
 * have met the tolerance at once. To be called before there is other work, and once more with new
 * work to see whether that is so. */
void ode_tune(struct ode *o, const struct ode_work *w);

/* Returns how many of the points that w has solved would meet the tolerance with steps that are at
 * most a third shorter. It counts 64 at most. */
size_t ode_work_count_easy(const struct ode_work *w);

/* What a point takes here in nanoseconds, by those that this work has solved so far; what is known
 * of those that it has not ended counts, too. */
double ode_work_cost_ns(const struct ode_work *w);

#endif
