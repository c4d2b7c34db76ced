#ifndef COMMON_SOLVER_COLLOCATION_PROFILE_H
#define COMMON_SOLVER_COLLOCATION_PROFILE_H

#include "common/model/analysis/delay_structure.h"
#include "common/solver/collocation/element.h"
#include "common/solver/stepping/prepare.h"
#include "common/solver/stepping/timeline.h"

/* The coefficients of a linear delay equation at one point. The period is divided into *cells*,
 * in each of which every coefficient is close to a polynomial. Constant coefficients have one cell,
 * of length 1. */

/* What all points share. Transparent and immutable. */
struct delay_equation {
    struct model *model; /* a copy without auxiliary states */
    struct delay_structure structure;
    struct prepared_rates prepared;
    struct evaluator *coefficients; /* the piecewise ones, and then their guards */
    struct evaluator *times;        /* the lag of each term, and then the period or 1 */
    bool is_periodic;
    struct element element; /* of the cells */
};

struct profile_cell {
    double from, to;
    size_t segment; /* as in timeline.h */
    unsigned bisections;
    bool is_resolved; /* no pulse can lie between its nodes */
    double tail; /* the largest error of a coefficient's polynomial, relative to its mean size */
};

/* One thread's workspace. The caller sets timeline.point for each point. */
struct profile {
    const struct delay_equation *equation;
    struct timeline timeline;
    double *lag, *lag_error; /* [term] */
    double period, period_error;
    double jump_error; /* the sum of the errors of the times of all jumps */
    double neglected;  /* the relative error of integrals of the coefficients, near singularities */
    struct profile_cell *cell;
    size_t cell_count;
    struct value_range *range; /* [cell][term] */
    double **value, **error;   /* [term or guard][node] the results of profile_sample */

    double *discrete; /* [segment][2][discrete variable] values and errors */
    struct variable_values *state;
    double *tail; /* [cell][term] */
};

/* Borrows the equation. */
void profile_init(struct profile *s, const struct delay_equation *equation);
void profile_fini(struct profile *s);

/* Sets the lags and the period. These two functions return NULL, or why the point fails. */
const char *profile_find_times(struct profile *s);
const char *profile_find_cells(struct profile *s);

/* Evaluates the coefficients at the nodes of an element that lies within one segment. */
void profile_sample(struct profile *s, size_t segment, const struct element *e, double from,
                    double to);

#endif
