#ifndef COMMON_SOLVER_COURSE_SINGULARITIES_H
#define COMMON_SOLVER_COURSE_SINGULARITIES_H

#include "common/solver/course/samples.h"

/* What the samples of a piece do not show near a singularity of its function (expr.h).
 *
 * The last terms of a series estimate its truncation error only if the function is analytic well
 * beyond the piece. Otherwise a peak or a cusp may lie between two samples, or between the last one
 * and the end. The argument of the singular operation is smooth, so its samples show where. */

#define CUTS         64
#define CUT_WIDTH    0x1p-32 /* of an interval: a jump this near its cut counts as lying on it */
#define LINEAR_RANGE 16      /* first order suffices this many errors away from a singularity */

/* The times at which a function is cut, in order, and their errors. */
struct cuts {
    double s[CUTS + 2], error[CUTS + 2];
    size_t count;
};

struct function {
    const struct expr *expr;
    const struct expr_singularity *singularity;
    size_t singularity_count;
    const struct cuts *cuts; /* NULL for an argument that is followed to find them */
};

struct hidden_errors {
    double truncation; /* the largest difference found between the function and its series */
    double closeness; /* there, the distance from the singularity over that of the nearest sample */
    double inherited; /* from the solution, where first order does not suffice; else 0 */
    int cusp; /* 1 or -1: the piece reaches a pole or a branch point, and may rise or fall there */
    bool may_be_unbounded; /* there */
};

/* p is the series through the samples of f. The search ends as soon as the
 * truncation error exceeds `allowed`. */
struct hidden_errors singularities_inspect(const struct function *f, const struct samples *s,
                                           const struct piece *p, double allowed);

#endif
