#ifndef COMMON_REFERENCE_TABLE_H
#define COMMON_REFERENCE_TABLE_H

#include "common/solver/drive/spec.h"
#include <gsl/gsl_spline.h>

/* A tabulated drive, interpolated by GSL. One thread's; its memory is GSL's, not an arena's. */

struct reference_table {
    const struct sweep_spec *spec; /* borrowed */
    gsl_spline *spline;            /* NULL: no table, or a piecewise polynomial */
    gsl_interp_accel accelerator;
};

/* A job without a table needs these calls too. open returns -1 if GSL refuses the table. */
int reference_table_open(struct reference_table *table, const struct sweep_spec *spec);
void reference_table_close(struct reference_table *table);

double reference_table_value(struct reference_table *table, double t);

/* Returns the first knot or listed break after t, or infinity. */
double reference_table_next_break(const struct reference_table *table, double t);

#endif
