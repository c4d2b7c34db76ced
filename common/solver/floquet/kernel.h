#ifndef COMMON_SOLVER_FLOQUET_KERNEL_H
#define COMMON_SOLVER_FLOQUET_KERNEL_H

#include "common/model/symmetry.h"
#include "common/simd/isa.h"
#include "common/solver/floquet/characteristic.h"

/* From interpolated characteristic polynomials to multipliers, on lanes. Each lane works on one
 * *run*: RUN_LENGTH consecutive values of the inner axis, from a multiple of RUN_LENGTH on. A
 * result depends on its own run alone, and only on the part up to its own position.
 *
 * A *row* is RUN_LANES numbers, one for each lane, and a *sheet* is RUN_LENGTH rows. All arrays are
 * aligned for vectors. */

enum { RUN_LENGTH = 32, RUN_LANES = 8, RUN_SHEET = RUN_LENGTH * RUN_LANES };

/* A weighted sum of rows of any length and alignment, from the last row to the first. */
struct combination {
    size_t count, length;
    const double *weight; /* [count] */
    const double *row;    /* [count][length] */
    double *sum;          /* [length] */
};

struct run_series {
    size_t field_count;
    const size_t *terms;       /* [field_count] */
    const double *coefficient; /* [field_count][CHEBYSHEV_MAX] rows, of Chebyshev series */
    const double *x;           /* a sheet */
    double *value;             /* [field_count] sheets */
};

/* Two sheets, or two arrays of them. */
struct result_sheets {
    double *value, *error;
};

struct run_polynomials {
    size_t length; /* of the part of the runs that is needed */
    size_t degree;
    bool is_complex, is_centred;
    bool is_rotation; /* the matrix is in SU(2), so its two roots are conjugate */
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
    /* Copies each lane of a sheet to to[lane][RUN_LENGTH], which may have any alignment. */
    void (*split_lanes)(const double *sheet, double *const to[RUN_LANES]);
};

ISA_DECLARE(floquet_kernel)

#endif
