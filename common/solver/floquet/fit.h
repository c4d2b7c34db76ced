#ifndef COMMON_SOLVER_FLOQUET_FIT_H
#define COMMON_SOLVER_FLOQUET_FIT_H

#include "common/numeric/chebyshev.h"
#include "common/solver/floquet/chart_plan.h"

/* Chebyshev interpolation of the fields (chart_plan.h) over a rectangle of the two axes. */

/* A coordinate is middle + half x, for x from -1 to 1. */
struct fit_range {
    double middle, half;
};

/* Transparent. */
struct fit {
    struct fit_range range[2];
    size_t terms[2];     /* from 1 to CHEBYSHEV_MAX; 2 stands for both ends, fitted linearly */
    double *coefficient; /* [terms[OUTER]][terms[INNER]][field_count] */
    double *node_error;  /* [field_count] the largest one at any node */
    double *size;        /* [field_count] the largest absolute value */
    /* Of the largest entry of the matrix, over the nodes. 0 if a node failed. */
    double norm_min, norm_max;
};

/* One thread's workspace. */
struct fit_work {
    const struct chart_plan *plan;
    struct fundamental_work *fundamental;
    struct point_values guards;
    struct chebyshev basis[2];
    double *scratch;
};

/* Borrows both. */
void fit_work_init(struct fit_work *w, const struct chart_plan *plan,
                   struct fundamental_work *fundamental);
void fit_work_fini(struct fit_work *w);

/* Solves the nodes of a fit whose range and terms are set. point[parameter_count] gives the other
 * parameters. Returns -1 if the progress callback stopped it. fit_fini must follow. */
int fit_solve(struct fit_work *w, const double *point, struct fit *f,
              const struct progress *progress);
void fit_fini(struct fit *f);

/* Returns the number of terms in direction d that bring the truncation errors down to `slack` times
 * the errors of the nodes. It exceeds terms[d] if the fit has not converged. */
size_t fit_count_needed_terms(const struct fit_work *w, const struct fit *f, int d, double slack);

/* One field of a fit. */
struct fitted_field {
    size_t terms[2];           /* without the negligible ones */
    const double *coefficient; /* [terms[OUTER]][terms[INNER]] */
    double error;              /* an estimate of the largest one in the rectangle */
};

/* Writes all members but the coefficients. */
void fit_truncate(const struct fit_work *w, const struct fit *f, size_t field,
                  struct fitted_field *out);

#endif
