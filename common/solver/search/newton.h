#ifndef COMMON_SOLVER_SEARCH_NEWTON_H
#define COMMON_SOLVER_SEARCH_NEWTON_H

#include "common/solver/search/points.h"

/* A damped Newton iteration for many points at once. The unknowns are hidden parameters, and
 * the outputs of a stage begin with the residuals and their Jacobian.
 *
 * A small step proves nothing near a bifurcation. A solution is therefore accepted only if Newton's
 * map is a contraction within the errors of the unknowns, as in Krawczyk's test. The variation of
 * the Jacobian there is enclosed if the stage is algebraic, and otherwise sampled.
 *
 * On a kink, that enclosure is centred on one side, and so twice as wide as the jump of the
 * Jacobian. The test is then repeated with the hull of the Jacobians around the solution, which
 * stands for Clarke's generalised Jacobian. Transparent. */

enum { NEWTON_UNKNOWNS_MAX = SEARCH_EQUATIONS_MAX };

struct newton_unknown {
    double value, step, error;
    double guess;
    struct ball first_step; /* with the error of the linear solve */
    double low, high;       /* bounds, which contain the guess */
    double scale;           /* its largest magnitude so far */
    double unit;            /* in which the current step is measured */
};

struct newton_iteration {
    enum newton_status { NEWTON_IDLE, NEWTON_RUNNING, NEWTON_CONVERGED, NEWTON_FOUND } status;
    const char *failure; /* static text: why it became idle */
    bool is_on_kink;     /* the Jacobian in `output` is such a hull */
    struct search_point *point;
    struct newton_unknown *unknown;
    /* Of the last iterate. If it was found, the errors of the Jacobian hold at the solution. */
    struct ball *output;
    double *inverse;
    double damping;
    size_t trials, trials_max;
    int first_steps; /* of the integration at the guess */
};

struct newton {
    const struct search_context *context;
    struct stage *stage;
    size_t parameter[NEWTON_UNKNOWNS_MAX], count; /* the unknowns */
    size_t measured;                    /* the others are slack variables, which norms omit */
    struct newton_iteration *iteration; /* [capacity] */
    double *scratch;
};

/* Borrows the context and the stage. */
void newton_init(struct newton *n, struct search_context *context, struct stage *stage);

/* Starts an iteration from the parameters of a point. The caller may then raise the scales of the
 * unknowns, narrow their bounds and reduce the number of trials. */
struct newton_iteration *newton_start(struct newton *n, size_t index, struct search_point *point);

/* Finishes the running ones of the first `count` iterations. A solution and its errors are written
 * to the parameters of its point. */
void newton_solve(struct newton *n, size_t count);

/* Returns how many steps an integration near the guess may take. */
int newton_allow_steps(const struct newton_iteration *it);

/* Returns the fraction of the way to the solution by which the first step missed it. It is small if
 * the guess lies where the linearisation holds. */
double newton_measure_miss(const struct newton *n, const struct newton_iteration *it);

#endif
