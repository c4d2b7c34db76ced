#ifndef COMMON_SOLVER_METHOD_BALANCE_H
#define COMMON_SOLVER_METHOD_BALANCE_H

#include <stdbool.h>
#include <stddef.h>

/* Balances the tangent vector of a Lyapunov exponent, so that the exponent does not depend on the
 * units of the variables.
 *
 * If x' = 1e12 z - x, a perturbation of z causes one of x that is 1e12 times larger. Until that has
 * decayed, it hides all other modes in the Euclidean norm. Each component therefore has a *weight*.
 * The norm is that of the weighted components, and these are of similar size at the initial time.
 *
 * The weights start at 1. If some components are amplified far more than others, each weight is
 * divided by that amplification, and the point is integrated again. The weights never change within
 * an integration, because they would then cancel real growth. The sizes of the variables could not
 * serve instead: a variable may rest at 0, drift like an angle, or have a large offset.
 *
 * The weights are reviewed after a short *pilot* part of the span, and again at the end, for
 * couplings that set in later. So a point restarts at most twice.
 *
 * A long growth, as from a tiny seed, leaves only the growing mode in the tangent. If that mode
 * decays afterwards, it would hide a slower one. The tangent is then *renewed*, once, by adding a
 * direction without any symmetry.
 *
 * A spectrum has further tangents, which share the weights of the first. After each step, each is
 * made orthogonal to those before it by the modified Gram-Schmidt process (Benettin, Galgani,
 * Giorgilli and Strelcyn, Meccanica 15 (1980) 21). Its norm then grows with the next exponent.
 * One thread's workspace. */

/* The longest step as a share of the span, because the error of the exponent needs many samples. */
#define LYAPUNOV_STEP_MAX 0x1p-7

/* If the orthogonal part of a tangent is smaller than this share of its norm, it consists of the
 * errors of a singular reset. The tangent is set to 0, so that its exponent is minus infinity. */
constexpr double COLLAPSED_SHARE = 0x1p-32;

struct balance {
    double *weight;   /* [tangent][state] rows, equal for all tangents; the largest is 1 */
    double *due;      /* a row: the elapsed time from which the next sample is wanted */
    bool has_renewed; /* the last sample, of any lane, has renewed its tangent */

    size_t states, tangents, lanes;
    double *amplification; /* [state] rows */
    double *norm, *square; /* [tangent] scratch for one lane */
    struct balance_lane *lane;
};

/* The tangents of a lane after a step. */
struct balance_sample {
    double *tangent;  /* [tangent][state] rows; a sample may renew them, but keeps their norms */
    double log_scale; /* the natural logarithm of the factor removed from the first */
    double elapsed, steps;
};

/* Returns owned. */
struct balance *balance_create(size_t states, size_t tangents, size_t lanes);
void balance_destroy(struct balance *b);

/* Sets the weights of a lane to 1, for a new point. */
void balance_reset(struct balance *b, size_t k);
/* Begins an integration over a span of this length, and divides the first tangent, whose largest
 * component must be about 1, by the weights. A spectrum gets orthonormal tangents instead. */
void balance_start(struct balance *b, size_t k, double span, double *tangent);
/* Makes the tangents of a lane orthogonal, without scaling them. */
void balance_orthogonalise(const struct balance *b, size_t k, double *tangent);

/* Both return whether the weights have changed. The integration must then start again. */
bool balance_add_sample(struct balance *b, size_t k, const struct balance_sample *sample);
bool balance_finish(struct balance *b, size_t k);

#endif
