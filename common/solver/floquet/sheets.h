#ifndef COMMON_SOLVER_FLOQUET_SHEETS_H
#define COMMON_SOLVER_FLOQUET_SHEETS_H

#include "common/solver/floquet/chart_cells.h"
#include "common/solver/floquet/kernel.h"

/* Evaluates the fits of up to RUN_LANES runs, and whatever follows from their characteristic
 * polynomials, in sheets (kernel.h). One thread's workspace; the first group of members is public.
 */

struct lane {
    const struct run *run;
    const struct cell_series *cell;
};

/* Some fields of a cell along one of its rows, as series in the inner axis. */
struct row_series {
    const struct cell_series *cell; /* NULL: none yet */
    size_t row;
    double x; /* of that row, from -1 to 1 */
    size_t first_field, field_count;
    double *coefficient; /* [field_count][CHEBYSHEV_MAX] */
    size_t *terms;       /* [field_count] */
    double *error;       /* [field_count] */
};

struct lane_result {
    size_t observable;
    struct result_sheets sheets;
};

struct sheets {
    double *value; /* sheets of the fields up to the period */
    struct run_polynomials polynomials;
    /* All observables except multipliers, unless the plan has no reduction. */
    struct lane_result *result;
    size_t result_count;
    uint32_t undecided_lanes; /* a bit for each lane that may have a verdict of 0 */

    const struct chart_plan *plan;
    const struct floquet_kernel *kernel;
    struct row_series leading, record; /* the fields up to the period, and from the period on */
    struct winding winding;            /* for nu, along the row of the record */
    double *x, *error;                 /* in one block from x on */
    struct result_sheets period, trace, mu, stable, quasienergy;
};

/* Borrows the plan. */
void sheets_init(struct sheets *w, const struct chart_plan *plan, enum isa isa);
void sheets_fini(struct sheets *w);

/* Must be called when cells have been freed. */
void sheets_forget_cells(struct sheets *w);

void sheets_solve(struct sheets *w, const struct lane *lane, size_t count);

/* Writes the record at the place `at` of the sheets, which belongs to this lane. Its count of zeros
 * is NaN if that is uncertain. */
void sheets_evaluate_record(struct sheets *w, const struct lane *lane, size_t at, double *record);

#endif
