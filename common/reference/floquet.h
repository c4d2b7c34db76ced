#ifndef COMMON_REFERENCE_FLOQUET_H
#define COMMON_REFERENCE_FLOQUET_H

#include "common/outputs/outputs.h"

/* The outputs of one period, from the eigenvalues of the monodromy matrix (gsl_eigen). */

struct reference_monodromy {
    double matrix[4]; /* by rows, times 2^exponent */
    double exponent;
    double period;
    double damping; /* its integral over the period */
    double zeros;   /* of the solution z2 within the period */
};

/* Writes trace, mu, nu and stable, by enum derived_kind. error[] is the effect of a relative error
 * `tolerance` of the matrix. Returns -1 if GSL fails. */
int reference_floquet(const struct reference_monodromy *m, double tolerance,
                      double value[DERIVED_LATE], double error[DERIVED_LATE]);

/* Multiplies the state z times 2^*exponent by the given power of the matrix. */
void reference_monodromy_apply(const struct reference_monodromy *m, uint64_t power, double z[2],
                               double *exponent);

#endif
