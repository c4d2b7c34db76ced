#ifndef COMMON_SOLVER_PROPAGATOR_CHOICE_H
#define COMMON_SOLVER_PROPAGATOR_CHOICE_H

#include "common/solver/method/method.h"

/* Decides whether a problem gains from composed maps, and in which axes. It builds no map. */

/* What an integrated point costs. */
struct point_effort {
    double steps, ns;
};

struct map_request {
    const struct model_problem *problem;
    enum isa isa;
    struct point_solver integrator;  /* for a few trial points */
    double share_max;                /* at most 1; see `share` below */
    struct point_effort integration; /* replaces the trial, unless it is zero */
};

struct map_choice {
    double share; /* the cost of a point over that of integrating it; 1 if it gets no maps */
    size_t axis[2];
    struct point_effort integration;
};

/* Whether the problem has the form that maps need, whatever they would cost. */
bool map_choice_is_possible(const struct model_problem *problem);

/* Returns -1 if the progress callback stopped it. */
[[nodiscard]] int map_choice_make(const struct map_request *r, struct map_choice *out,
                                  const struct progress *progress);

#endif
