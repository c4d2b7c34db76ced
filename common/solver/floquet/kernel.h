#ifndef COMMON_SOLVER_FLOQUET_KERNEL_H
#define COMMON_SOLVER_FLOQUET_KERNEL_H

#include "common/model/analysis/symmetry.h"
#include "common/simd/isa.h"
#include "common/solver/floquet/characteristic.h"
#include "common/solver/interpolation/runs.h"
#include "common/solver/method/transition.h"

/* From interpolated characteristic polynomials to multipliers, on vectors. A result depends on its
 * own run (interpolation/runs.h) alone, and only on the part up to its own position.
 *
 * A *sheet* holds RUN_LANES runs, one after the other, and is aligned for vectors. A *row* has one
 * number for each of those runs. */

enum { RUN_LANES = 8, RUN_SHEET = RUN_LENGTH * RUN_LANES };

/* A weighted sum of rows of any length and alignment, from the last row to the first. */
struct combination {
    size_t count, length;
    const double *weight; /* [count] */
    const double *row;    /* [count][length] */
    double *sum;          /* [length] */
};

/* Chebyshev series along one run. */
struct run_series {
    size_t field_count;
    const size_t *terms;       /* [field_count] */
    const double *coefficient; /* [field_count][CHEBYSHEV_MAX] */
    const double *coordinate;  /* [RUN_LENGTH], of any alignment */
    double middle, scale;      /* map it to [-1, 1] */
    double *x;                 /* receives that; the run in a sheet */
    double *value;             /* the run in the first of [field_count] sheets */
};

/* Two sheets, or two arrays of them. */
struct result_sheets {
    double *value, *error;
};

struct run_polynomials {
    size_t count;  /* of the runs */
    size_t length; /* of the part of them that is needed */
    size_t degree;
    bool is_complex, is_centred;
    bool is_unimodular; /* a real quadratic whose last coefficient is 1, and has no field */
    bool is_rotation;   /* the matrix is in SU(2), so its two roots are conjugate */
    enum symmetry symmetry;
    double tolerance;
    const double *coefficient;           /* sheets, in the order of characteristic_find */
    const double *error;                 /* rows, likewise */
    const double *period, *period_error; /* a sheet and a row */

    /* Sheets. A verdict of 0 means that it is undecided, or that the spectral radius or a root that
     * is needed is not within the tolerance. */
    double *radius, *relative_error, *verdict;
    double *root_re, *root_im, *root_radius; /* [degree] isolated discs, or NULL if not needed */
};

/* One run of real matrices of order 2, whose entries are known. */
struct oscillator_run {
    alignas(64) double trace[2][RUN_LENGTH], mu[2][RUN_LENGTH]; /* values, then errors */
    double stable[2][RUN_LENGTH], nu[2][RUN_LENGTH];
    double period, period_error, tolerance;
    bool is_unimodular; /* the determinant is 1 */
    bool needs_trace, needs_growth, needs_nu;
};

struct floquet_kernel {
    void (*combine)(const struct combination *c);
    void (*evaluate)(const struct run_series *s);
    /* For a real reciprocal quartic that is not centred. It reads two coefficients, and has no
     * roots. */
    void (*solve_quartic)(const struct run_polynomials *p);
    /* For a matrix in SU(2). It reads one coefficient, and has roots. */
    void (*solve_rotation)(const struct run_polynomials *p);
    void (*find_roots)(const struct run_polynomials *p);
    /* Returns a bit for each lane that has a verdict of 0. */
    uint32_t (*find_undecided)(const struct run_polynomials *p);
    /* These follow, with the formulas of multipliers.c and findings.c. */
    void (*find_mu)(const struct run_polynomials *p, struct result_sheets mu);
    void (*find_quasienergies)(const struct run_polynomials *p, struct result_sheets energy);
    /* Returns a bit for each of the first `count` lanes whose results are decided, and are within
     * the tolerance. */
    uint32_t (*solve_oscillators)(const struct transition_matrices *m, size_t count,
                                  struct oscillator_run *run);
};

ISA_DECLARE(floquet_kernel)

#endif
