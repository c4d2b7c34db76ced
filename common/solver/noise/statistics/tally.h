#ifndef COMMON_SOLVER_NOISE_STATISTICS_TALLY_H
#define COMMON_SOLVER_NOISE_STATISTICS_TALLY_H

#include <stdbool.h>
#include <stddef.h>

/* The mean of a number over the paths, and its error. Transparent.
 *
 * The value is the mean F over the fine paths, and C is that over the coarse ones. If the bias
 * falls at least like a known power of the step size, the true mean lies between the expectations
 * of F and of F + share (F - C). The error covers the confidence intervals of both. It adds the
 * effect of a few more paths like the most extreme one, for skewed distributions and rare events.
 */

#define STANDARD_ERRORS 4.0
#define UNSEEN_PATHS    10.0 /* a kind of path that is expected so often is missed once in 22,000 */

/* Sums over the paths, of x = fine - shift and of d = fine - coarse. */
struct tally {
    double shift; /* the most frequent value, if nearly all are equal */
    double count; /* of the paths */
    double x, xx, d, dd, xd;
    double least, most, difference_max;
    double others;       /* the paths on which x is not 0, apart from rounding */
    double unseen_reach; /* set by the caller, if it knows more than these sums */
    bool is_incomplete;  /* some values were not finite, and were left out of the sums */
};

struct moments {
    double mean, variance, difference, difference_variance, covariance;
    double reach; /* from the mean to the most extreme path */
};

/* The first call, on a tally of zeros, must add at least four paths. */
void tally_add(struct tally *t, const double *fine, const double *coarse, size_t paths);

struct moments tally_find_moments(const struct tally *t);

/* Whether too few paths differ from the others to show how far a rare one can lie from them. */
static inline bool tally_is_nearly_constant(const struct tally *t)
{
    return t->others < UNSEEN_PATHS;
}

/* An unseen path may lie `least_reach` from the mean, or as far as the most extreme one. */
double tally_find_error(const struct tally *t, double share, double least_reach);

#endif
