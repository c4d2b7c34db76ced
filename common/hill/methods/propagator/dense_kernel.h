#ifndef COMMON_HILL_METHODS_PROPAGATOR_DENSE_KERNEL_H
#define COMMON_HILL_METHODS_PROPAGATOR_DENSE_KERNEL_H

#include "common/hill/outputs/strip.h"
#include "common/simd/isa.h"
#include <stdbool.h>

/* Carries solutions and their error bounds over consecutive parts, on 32 lanes. States are
 * (z, p = z' / omega), times a power of two.
 *
 * The error of a state lies in an ellipse {e: |v . e|^2 <= v^T Q v for all v}. A part with the
 * matrix M maps Q to M Q M^T, without loss. Its local error is a disc, and the sum of both is
 * enclosed by the ellipse of least trace (Kurzhanski and Valyi, Ellipsoidal Calculus for Estimation
 * and Control, section 2.5). */

/* The local errors of one part. "Before" and "after" are the 1-norms of the state. */
struct dense_step {
    double own;                    /* truncation and rounding, times the state before */
    double drive, drive_q;         /* (drive + |q| drive_q) times the state after */
    double force_own, force_drive; /* absolute errors of the forcing term */
    double drive_factor;           /* multiplies the stated effect of all errors of the drive */
    double least_size;             /* the 1 in S of the error contract */
    bool is_dense;                 /* the state does not advance */
    bool is_output;                /* the part ends at an output time */
};

/* Dense output has the local error (constant + |q| per_q) times the state before. */
static inline double dense_error_constant(const struct dense_step *step)
{
    return step->own + step->drive_factor * step->drive;
}

static inline double dense_error_per_q(const struct dense_step *step)
{
    return step->drive_factor * step->drive_q;
}

/* The entries zz, zp and pp of a symmetric matrix. */
typedef double dense_ellipse[3][LANES];

struct dense_state {
    _Alignas(64) double z[LANES];
    double p[LANES];
    double unit[LANES]; /* the power of two */
    dense_ellipse own, drive;
    dense_ellipse kappa; /* encloses P(t, s) |state(s)| for all s, in units of (z, z' / rate) */
    double error[2][LANES];
};

/* What the lanes are judged by, and the verdicts: masks that are only ever set. */
struct dense_lanes {
    _Alignas(64) double q_size[LANES];
    double slope[LANES];           /* omega of the parts over that of the point */
    int64_t is_inaccurate[LANES];  /* the method's own error exceeds the tolerance */
    int64_t may_be_limited[LANES]; /* kappa is needed to tell */
    int64_t is_limited[LANES];
    size_t count;
    double omega, rate;
    double tolerance;          /* as in struct ivp */
    double rounding_per_error; /* bounds 16 u kappa by the method's own error */
    bool judges_derivative, computes_kappa;
    bool
        has_one_ellipse; /* the errors of the drive are negligible, and count as the method's own */
};

/* The most parts of a window. They multiply a state by less than 2^300, and the ellipses hold
 * squares. The number is even because the columns of a forcing term come in pairs. */
enum { DENSE_WINDOW = 16 };

/* Consecutive parts. z (i = 0) or p times p_unit (i = 1) after part n goes to row[n][i] of value
 * and error. */
struct dense_window {
    size_t count;
    const struct dense_step *step;
    const double *matrix; /* [count][4][32] */
    const double *column; /* [count][2][32], the response to the forcing term; or NULL */
    const uint32_t (*row)[2];
    double *value, *error;
    size_t stride; /* of rows, a multiple of 8 */
    double p_unit;
};

#define DENSE_MODERATE 0x1p100 /* states beyond this size, or its reciprocal, are rescaled */

struct dense_kernel {
    /* May also return false for lanes beyond `count`. `forced` is added to the sizes. */
    bool (*is_moderate)(const struct dense_state *s, size_t count, double forced);
    void (*advance)(const struct dense_window *w, struct dense_state *s, struct dense_lanes *lanes);
};

ISA_DECLARE(dense_kernel)

#endif
