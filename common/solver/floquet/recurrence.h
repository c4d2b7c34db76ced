#ifndef COMMON_SOLVER_FLOQUET_RECURRENCE_H
#define COMMON_SOLVER_FLOQUET_RECURRENCE_H

#include "common/solver/floquet/return_time.h"

/* Verifies a declared period of the coefficients, if their background returns only after several.
 * It compares their integrals over equal parts of each period, because samples could miss a narrow
 * pulse. One thread's workspace, which starts as zeros. */

struct recurrence {
    struct derived integrals; /* built when it is first needed */
    struct derived_work work;
};

void recurrence_fini(struct recurrence *r);

/* Sets period->failure unless the coefficients have that period at point[parameter_count]. Returns
 * -1 if the progress callback stopped it. */
int recurrence_verify(struct recurrence *r, const struct background *b, enum isa isa,
                      const double *point, struct found_period *period,
                      const struct progress *progress);

#endif
