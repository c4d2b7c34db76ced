#ifndef COMMON_SOLVER_METHOD_JACOBIAN_SIZE_H
#define COMMON_SOLVER_METHOD_JACOBIAN_SIZE_H

#include "common/model/model.h"

/* The Taylor method keeps a series for each entry of the Jacobian, which takes up to 6 kB. A mean
 * field of a few thousand states has short equations, but would need gigabytes. */

#define JACOBIAN_DENSE_STATES 256 /* a system of this size always fits, with its sensitivities */
#define JACOBIAN_ENTRIES_MAX  65536

struct jacobian_size {
    size_t states;  /* without the auxiliary ones */
    size_t entries; /* that are not evidently zero */
    bool fits;
    double products; /* an estimate for its LU factorisation, if it fits */
};

struct jacobian_size jacobian_size_measure(const struct model *m);

#endif
