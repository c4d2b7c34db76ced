#ifndef COMMON_HILL_METHODS_PROPAGATOR_DENSE_KERNEL_H
#define COMMON_HILL_METHODS_PROPAGATOR_DENSE_KERNEL_H

#include "common/hill/outputs/strip.h"
#include "common/simd/isa.h"

/* Carries solutions and their error bounds over consecutive parts, on 32 lanes. A state is
 * (z, p = z' / omega), times a power of two.
 *
 * The error of a state lies in an ellipse {e: |v . e|^2 <= v^T Q v for all v}. A part with the
 * matrix M maps Q to M Q M^T, without loss. Its local error is a disc, and the sum of both is
 * enclosed by the ellipse of least trace (Kurzhanski and Valyi, Ellipsoidal Calculus for Estimation
 * and Control, section 2.5). */

/* The local errors of one part. "Before" and "after" refer to the 1-norm of the state. */
struct dense_part {
    double own;            /* truncation and rounding, times the state before */
    double drive, drive_q; /* (drive + |q| drive_q) times the state after */
    double drive_factor;   /* multiplies the stated effect of all errors of the drive */
    double next_samples;   /* the largest `own` of the samples that begin at its end */
    bool is_sample;        /* as in struct part */
    bool is_read;          /* its end is an output time, or the beginning of samples */
};

/* The entries zz, zp and pp of a symmetric matrix. */
typedef double dense_ellipse[3][LANES];

struct dense_state {
    alignas(64) double z[LANES];
    double p[LANES];
    double unit[LANES]; /* the number 1, on the scale of the state */
    dense_ellipse own, drive;
    dense_ellipse kappa;    /* encloses P(t, s) |state(s)| for all s, in units of (z, z' / rate) */
    double error[2][LANES]; /* of z and p, when they were last read */
};

/* The criteria by which the lanes are judged, and the verdicts. These masks are only ever set. */
struct dense_lanes {
    alignas(64) double q_size[LANES];
    double slope[LANES];           /* omega of the parts over that of the point */
    int64_t is_inaccurate[LANES];  /* the method's own error exceeds the tolerance */
    int64_t may_be_limited[LANES]; /* only kappa can tell */
    int64_t is_limited[LANES];
    size_t count;
    double omega, rate;
    double tolerance;          /* as in struct ivp */
    double rounding_per_error; /* bounds 16 u kappa by the method's own error */
    bool judges_derivative, computes_kappa;
    bool has_one_ellipse; /* the errors of the drive are negligible, and are added to `own` */
};

/* A window has at most this many parts. They multiply a state by less than 2^300, so the squares in
 * the ellipses cannot overflow. */
constexpr size_t DENSE_WINDOW = 16;

/* Before a window, a state is rescaled if it exceeds this size or is below its reciprocal. */
constexpr double DENSE_MODERATE = 0x1p100;

/* Consecutive parts. After part n, z goes to row[n][0] of `value` and `error`, and z' goes to
 * row[n][1]. */
struct dense_window {
    size_t count;
    const struct dense_part *part;
    const double *matrix; /* [count][4][32] */
    const uint32_t (*row)[2];
    double *value, *error;
    size_t stride; /* of the rows; a multiple of 8 */
};

struct dense_kernel {
    /* It may also return false because of lanes beyond `count`. */
    bool (*is_moderate)(const struct dense_state *s, size_t count);
    void (*advance)(const struct dense_window *w, struct dense_state *s, struct dense_lanes *lanes);
};

ISA_DECLARE(dense_kernel)

#endif
