#ifndef COMMON_SOLVER_METHOD_SHORTCUT_H
#define COMMON_SOLVER_METHOD_SHORTCUT_H

#include "common/solver/method/method.h"

struct transition_method;

/* A way to compute the observables of a trajectory without integrating its whole span. It stands
 * before the last method of a chain, and passes it the points that it does not take. The members
 * are as in struct method, unless they have a comment. */
struct shortcut {
    const char *name;
    /* Borrows the problem. Returns the owned shared state, or NULL if it takes no point. */
    void *(*create)(const struct model_problem *problem);
    void (*destroy)(void *shared);
    /* Offers it a source of transition matrices, before it has any workspace. */
    void (*borrow_propagator)(void *shared, const struct transition_method *propagator);
    bool (*takes_all)(const void *shared); /* but for single difficult points */
    /* If it takes all: the share of the cost of integrating a point below which another method is
     * cheaper still, or 0. */
    double (*rival_share)(const void *shared);
    double (*point_cost_ns)(const void *shared);
    void *(*workspace_create)(const void *shared, enum isa isa);
    void (*workspace_destroy)(void *workspace);
    int (*solve)(void *workspace, struct point_solver next, struct point_table *points,
                 const struct progress *progress);
};

#endif
