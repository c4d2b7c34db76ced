#ifndef CLIENT_CROSSCHECK_COMPARISON_H
#define CLIENT_CROSSCHECK_COMPARISON_H

#include "client/crosscheck/selection.h"

/* Compares stored numbers with those of the reference method (common/solver/reference).
 *
 * The reference solves every point at two tolerances. Its uncertainty is twice their difference
 * plus a floor for rounding. A number disagrees if it differs from the reference by more than its
 * stated error plus that uncertainty, also when a third tolerance is taken into account. It agrees
 * if it does not and the reference has about six digits. Any other number is not checked.
 *
 * GSL solves neither noise nor delays, so the reference of such a job is a *replica*: a second
 * solution by the same method, whose uncertainty is its own stated error. With noise, it has other
 * random numbers and half the step size. With delays, it has another tolerance.
 *
 * A statistical error does not refer to the exact trajectory, so such a job gets a replica with
 * another tolerance too. In chaos, that is an independent sample of the same average.
 *
 * If the job stores no errors, no number can agree or disagree. The numbers are then only
 * *compared*, and the distribution of their differences is reported. */

enum reference_kind { REFERENCE_GSL, REFERENCE_NOISE_REPLICA, REFERENCE_STEP_REPLICA };

enum unchecked_reason {
    UNCHECKED_UNSOLVED,  /* the stored point is open or has failed */
    UNCHECKED_NO_ERRORS, /* statistical control stores none for this output */
    UNCHECKED_INFINITE,  /* the stored value or its error */
    UNCHECKED_GSL_FAILED,
    UNCHECKED_GSL_INACCURATE,
    UNCHECKED_CARRIED,
    UNCHECKED_SAMPLED,
    UNCHECKED_REPLICA, /* it has failed, or has no comparable value */
    UNCHECKED_REASONS
};

struct compared_number {
    uint64_t point;
    size_t time; /* index within a series */
    double stored, reference;
    double difference, stated, uncertainty;
};

struct output_comparison {
    size_t agreeing, disagreeing, compared, unchecked[UNCHECKED_REASONS]; /* numbers */
    /* Those of UNCHECKED_GSL_INACCURATE that depend on a decision within GSL's error. */
    size_t undecided;
    /* The largest difference: among the disagreeing numbers if there are any, else the others. */
    struct compared_number largest;
    double median, ninth_decile; /* of the differences of the compared numbers */
};

struct comparison {
    enum reference_kind reference;
    struct output_comparison output[JOB_OUTPUTS_MAX];
    size_t unchecked_points; /* with at least one number that is not checked */
    char gsl_failure[400];   /* the reason for the first point that GSL did not solve, or "" */
};

[[nodiscard]] int comparison_run(struct comparison *c, const struct job *job,
                                 const struct selection *sample, struct err *err);

#endif
