#ifndef COMMON_SOLVER_METHOD_PARAMETER_H
#define COMMON_SOLVER_METHOD_PARAMETER_H

#include "common/solver/drive/spec.h"

/* One of the two parameters that the points of a sweep differ in. Starts, outputs and ddz see its
 * value under the user's name; Hill's form takes a function of that for its a or q. */

struct parameter {
    char *name;    /* "": expressions do not see it */
    double *axis;  /* its values on the grid; 32 numbers follow that may be read */
    double *taken; /* what the equation takes of these; the same array where that is they */
    size_t count;
    struct expr *of; /* what the equation takes, as an expression of the value; NULL: itself */
    double error;    /* what rounding leaves of that, as a share of it */
    /* Where that is no finite number, as 1/k at 0, the equation takes another one of the grid's:
     * such points fail, whatever comes of them. */
    double other;
    int has_gaps; /* there are such values on the grid */
};

/* Initialises VARIABLE_A or VARIABLE_Q of the spec. On failure err has the place in ddz, from which
 * labels come. */
int parameter_init(struct parameter *p, const struct sweep_spec *spec, enum variable variable,
                   struct err *err);
void parameter_fini(struct parameter *p);

/* What the equation takes for `count` values, borrowed from them or from `room`, which has as many
 * numbers. */
const double *parameter_take(const struct parameter *p, const double *value, size_t count,
                             double *room);

/* Whether the equation has nothing to take there. */
int parameter_is_gap(const struct parameter *p, double value);

#endif
