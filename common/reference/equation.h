#ifndef COMMON_REFERENCE_EQUATION_H
#define COMMON_REFERENCE_EQUATION_H

#include "common/reference/switches.h"
#include "common/solver/drive/spec.h"

/* The compiled expressions of a job's equation, as it was written. Transparent and immutable. */

/* The inputs of every expression. The variables of the background follow. */
enum { INPUT_T, INPUT_Z, INPUT_DZ, INPUT_W, INPUT_A, INPUT_Q, INPUT_Y };
enum { INPUTS_MAX = INPUT_Y + Y_VARIABLES_MAX };

struct reference_equation {
    const struct sweep_spec *spec; /* borrowed */
    bool is_linear;                /* in z and z' */
    bool is_forced;
    double period;      /* declared or found; 0: none */
    bool repeats_drive; /* w is defined as its first period, repeated */
    bool is_periodic;   /* by that definition alone, and linear without forcing */

    size_t y_count;
    struct expr *y_rate[Y_VARIABLES_MAX], *f; /* either the rates, or f of y'' = -f y */
    struct expr *w;                           /* NULL: a table, or no drive */
    struct expr *ddz;                         /* NULL: Hill's form, with the following */
    struct expr *a, *q, *u, *v, *damping;
    struct reference_switches switches;
};

/* Borrows spec->as_written, and reads the period and the structure from spec. *e needs
 * reference_equation_fini even after a failure. */
int reference_equation_init(struct reference_equation *e, const struct sweep_spec *spec,
                            struct err *err);
void reference_equation_fini(struct reference_equation *e);

/* Writes the derivatives of the background, whose values are in input[INPUT_Y..]. */
void reference_equation_background(const struct reference_equation *e, const double *input,
                                   double *rate);

/* z'' = force + by_z z + by_dz z' */
struct linear_terms {
    double force, by_z, by_dz;
};

/* For a linear equation. Overwrites the inputs z and dz. */
struct linear_terms reference_equation_terms(const struct reference_equation *e, double *input);

#endif
