#ifndef CLIENT_LIBRARY_ENGINE_H
#define CLIENT_LIBRARY_ENGINE_H

#include "common/solver/sweep.h"
#include <stdbool.h>

#define ENGINE_CURVES 8 /* that are kept for curves at the same times */

/* Sweeps with the workspaces that have solved on them and wait for the next call, so that a point
 * costs no more than its solution. Any number of threads share a list without a lock. */

struct engine;

struct engine_range {
    double low[2], high[2]; /* of q and a */
};

struct engine_list {
    struct engine_range grid;
    _Atomic(struct engine *) first;                /* for the grid and for points; only grows */
    _Atomic(struct engine *) curve[ENGINE_CURVES]; /* each for one thread at a time */
};

void engine_list_fini(struct engine_list *l);

/* What the equation takes for `count` points' q and a: these or `room`, which has twice as many. */
void engine_take(const struct engine *e, size_t count, const double *const label[2], double *room,
                 const double *taken[2]);

/* For who solves with a workspace of his own. */
const struct sweep *engine_sweep(const struct engine *e);

/* An engine for all of a job's grid. NULL: err says why. Borrowed from the list, as below. */
const struct engine *engine_list_add(struct engine_list *l, const struct sweep_spec *job,
                                     struct err *err);

/* The engine for the point (q, a), as the equation takes them, of the same job, made if there is
 * none yet. Which one that is depends on nothing but the point, and so do the numbers that come
 * out. */
const struct engine *engine_list_find(struct engine_list *l, const struct sweep_spec *job, double q,
                                      double a, struct err *err);

/* An engine whose outputs are z and then z' at each of the times, none of them before the job's
 * first one. It is the caller's alone until it is put back. */
struct engine *engine_list_take_curve(struct engine_list *l, const struct sweep_spec *job, double q,
                                      double a, const double *times, size_t time_count,
                                      struct err *err);
void engine_list_put_curve(struct engine_list *l, struct engine *e);

/* Points with the same number have the same engine. */
unsigned engine_list_number(const struct engine_list *l, double q, double a);

/* Runs work(solver, arg) with a workspace of its own. -1: it was unwound (common/base/arena.h). */
int engine_work(const struct engine *e, void (*work)(struct solver *solver, void *arg), void *arg,
                struct err *err);

#endif
