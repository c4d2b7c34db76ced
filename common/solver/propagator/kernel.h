#ifndef COMMON_SOLVER_PROPAGATOR_KERNEL_H
#define COMMON_SOLVER_PROPAGATOR_KERNEL_H

#include "common/solver/interpolation/runs.h"
#include "common/solver/propagator/linear_system.h"

/* The arithmetic of the propagator, on vectors. A *row* has a number for each of 32 lanes, which
 * are either nodes or points. No result depends on another lane. */

constexpr size_t ROW_LANES = RUN_LENGTH;

struct row {
    alignas(64) double lane[ROW_LANES];
};

/* A loop over the set bits of a mask. */
#define FOR_EACH_LANE(lane, lanes)                                                                 \
    for (size_t lane##_left = (lanes), lane;                                                       \
         lane##_left != 0 && ((lane) = (size_t)__builtin_ctzll(lane##_left), true);                \
         lane##_left &= lane##_left - 1)

/* out[i][j] is the sum over k of a[i][k] b[k][j]. `width` is a multiple of PRODUCT_ALIGNMENT. */
constexpr size_t PRODUCT_ALIGNMENT = 8;

struct product_shape {
    size_t rows, depth, width;
    size_t out_stride, a_row_stride, a_stride, b_stride;
};

/* A vector x of n states, with a bound on its error. If the maps M had local errors within e, the
 * *form* C <- M C M' + diag(e^2) bounds the error of x[i] by sqrt(maps n C[i][i]); see README.md.
 * C is stored in units of the square of a power of two, its `scale`. */
struct carried_state {
    size_t n;
    double maps;                  /* that have contributed errors, with 1 for the start */
    bool is_whole;                /* the last component of x is 1; otherwise it is 0 */
    struct row *x, *form, *scale; /* [n], [n][n], and one row */
};

/* An affine map, with n + 1 columns. */
struct lane_map {
    const struct row *const *entry; /* [n][n + 1] */
    const double *error;            /* [n][n + 1] of its entries, for all lanes */
    /* [n][n] the multiples of C[j][j] that are added to C[i][i], for the effect of those errors on
     * the error of x, and for the rounding of C */
    const double *feedback;
};

/* The features of a signal, and bounds on their errors. */
struct lane_features {
    size_t count;
    struct row *value, *error;
};

/* What the values of an observable have shown so far. Each mask has a bit for each lane. */
struct lane_verdict {
    struct row size, error; /* the largest */
    uint32_t undefined;     /* a value or an error is not finite */
    uint32_t small;         /* an error exceeds the tolerance, relative to its own value */
};

/* Bounds on the peak of a signal. */
struct peak_bounds {
    const struct row *error, *piece; /* of the signal in a piece, and the bound on its peak there */
    struct row *upper;               /* in one of its steps */
    struct row *lower;               /* in all steps so far */
};

/* The times of a step at which the coefficients are sampled, and the most terms of a map. */
constexpr size_t STEP_SAMPLES = 20;
constexpr size_t SERIES_TERMS_MAX = 41;
/* The most times of a step at which a mean or a peak is sampled. */
constexpr size_t SIGNAL_SAMPLES_MAX = 28;

/* A step of some nodes, in which the time tau runs from -1 to 1. */
struct lane_step {
    const struct linear_system *system;
    /* [coefficient][STEP_SAMPLES] the series in tau; those of A are multiplied by dt/dtau */
    const struct row *coefficient;
    const size_t *coefficient_terms;
    size_t terms;
    struct row *series;  /* [n + 1][n][SERIES_TERMS_MAX] the columns of the map from tau = 0 */
    struct row *inverse; /* [n][n + 1] the map from tau = -1 to 0 */
    struct row *map;     /* [n][n + 1] the map from tau = -1 to 1 */
};

/* The factors of the features of a signal at some times of a step. */
struct lane_samples {
    const struct linear_signal *signal;
    const struct carried_state *column; /* [columns] of the map up to the start of the step */
    const double *tau;
    size_t count;
    struct row *room; /* [n + 1][n + 1][SERIES_TERMS_MAX + 2] */
    double *out;      /* [count][feature][stride] */
    size_t stride;
};

struct propagator_kernel {
    void (*multiply)(double *out, const double *a, const double *b, struct product_shape shape);
    void (*copy_rows)(const struct row *from, size_t count, struct row *to);
    /* Writes the Chebyshev polynomials out[count] of y. */
    void (*write_basis)(const struct row *y, size_t count, struct row *out);
    /* Adds weight * factor[k * stride] to out[k]. With a stride of 1, the factors are numbers. */
    void (*add_term)(struct row *out, const double *weight, const double *factor, size_t stride,
                     size_t count, double scale);

    /* Returns false if the step is too long to be inverted without exchanging rows. */
    bool (*take_step)(const struct lane_step *step);
    void (*sample)(const struct lane_step *step, const struct lane_samples *samples);

    /* Sets the form for the errors error[n] of x. */
    void (*start)(struct carried_state *s, const struct row *error);
    void (*advance)(struct carried_state *s, const struct lane_map *map);
    void (*bound_errors)(const struct carried_state *s, struct row *error);

    /* x[n] and error[n] give the features at place[out->count]. */
    void (*form_features)(size_t n, const struct row *x, const struct row *error,
                          const struct matrix_place *place, const struct lane_features *out);
    /* Writes the sum of factor[f] times feature f and its error, or adds them. */
    void (*combine)(const struct lane_features *z, const struct row *factor,
                    const double *factor_error, bool adds, struct row *value, struct row *error);
    void (*judge)(const struct row *value, const struct row *error, double tolerance,
                  struct lane_verdict *verdict);
    /* Raises each of peak[count] to the modulus of its x. */
    void (*raise_peaks)(const struct row *x, size_t count, struct row *peak);

    /* Bounds a signal and its error by the size[feature] and the error[feature] of its factors. */
    void (*bound_peak)(const struct lane_features *z, const double *size, const double *error,
                       struct row *upper, struct row *signal_error);
    /* Encloses its peak by the Chebyshev terms factor[term][feature] in the time of a step. */
    void (*enclose_peak)(const struct lane_features *z, const struct row *factor, size_t terms,
                         bool is_modulus, const struct peak_bounds *b);
    /* Seeks the maximum on [-1, 1] of the polynomials c[terms] on the first `count` lanes, or of
     * their moduli. Returns the lanes on which it has proved that `top` is that maximum. */
    uint32_t (*maximise)(const struct row *c, size_t terms, size_t count, bool is_modulus,
                         struct row *top);
    /* Returns the lanes on which the upper bound does not lie below the lower one. */
    uint32_t (*find_reaching)(const struct row *upper, const struct row *lower);
};

ISA_DECLARE(propagator_kernel)

#endif
