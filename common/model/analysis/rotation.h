#ifndef COMMON_MODEL_ANALYSIS_ROTATION_H
#define COMMON_MODEL_ANALYSIS_ROTATION_H

#include "common/model/model.h"

/* The method of averaging for a fast angle u(t, x) in
 *
 *     x' = f(t, x) + S(t, x) sin u + C(t, x) cos u,
 *
 * whose rate u' contains neither sin u nor cos u. The solution is a smooth part, which solves
 * x' = f, plus a small oscillation. That is an asymptotic series with the amplitudes
 *
 *     A_1 = (S, C) / u',    A_(n+1) = (J A_n - A_n') / u',
 *
 * where J is the Jacobian of f (N. N. Bogoliubov, Y. A. Mitropolsky, Asymptotic Methods in the
 * Theory of Non-Linear Oscillations, 1961, ch. 5). */

enum { ROTATIONS_MAX = 4, ROTATION_STATES_MAX = 8 };

/* The nodes that describe a rotation. Each of the last four has one for every state. */
enum {
    ROTATION_RATE,                             /* u' and its first two derivatives */
    ROTATION_FORCE = ROTATION_RATE + 3,        /* the 1-norm of (S, C), and of those derivatives */
    ROTATION_OSCILLATION = ROTATION_FORCE + 3, /* the first two terms of the series */
    ROTATION_AMPLITUDE = ROTATION_OSCILLATION + ROTATION_STATES_MAX, /* a bound on them */
    ROTATION_REMAINDER = ROTATION_AMPLITUDE + ROTATION_STATES_MAX,   /* one on the third term */
    ROTATION_DRIFT =
        ROTATION_REMAINDER + ROTATION_STATES_MAX, /* one on the quadratic terms in x' */
    ROTATION_NODES = ROTATION_DRIFT + ROTATION_STATES_MAX,
};

/* Lists a sine or a cosine for each angle in the equations whose rate may change. Returns their
 * number, or 0 if the model is too large. */
size_t rotation_list(struct model *m, node_id wave[ROTATIONS_MAX]);

/* Adds the nodes for the angle of such a wave. Returns false if the equations lack the form above,
 * or may jump. */
bool rotation_describe(struct model *m, node_id wave, node_id node[ROTATION_NODES]);

#endif
