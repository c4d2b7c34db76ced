#ifndef COMMON_HILL_METHODS_PHASE_FORWARD_H
#define COMMON_HILL_METHODS_PHASE_FORWARD_H

#include "common/hill/methods/phase/internal.h"

/* Solutions of 32 lanes that carry their error bounds along, for jobs with many output times. Each
 * kind of error lies in an ellipse, as in ../propagator/dense_kernel.h. */

enum { PHASE_ERRORS = PHASE_DRIVE - PHASE_METHOD + 1 };

struct phase_forward {
    struct phase_solution {
        double x[2];                     /* z and z', times 2^-exponent */
        double ellipse[PHASE_ERRORS][3]; /* the entries zz, zp and pp, on the same scale */
        double exponent, stretches;
    } lane[LANES];
};

void phase_forward_start(struct phase_solution *s, double z, double dz);

/* Crosses the stretches of a pack. */
void phase_forward_cross(struct phase_forward *f, const struct phase_pack *pack, size_t lanes);

/* Reads z (row 0) or z' (row 1). Its kappa is left to the bound of rounding errors. */
void phase_forward_read(const struct phase_forward *f, size_t lanes, int row,
                        struct phase_arrival *out);

#endif
