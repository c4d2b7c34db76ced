#ifndef COMMON_SOLVER_NOISE_SINGLE_RUNS_PULSES_H
#define COMMON_SOLVER_NOISE_SINGLE_RUNS_PULSES_H

#include "common/solver/noise/paths/mesh.h"

/* Shortens the steps within a pulse that makes the equations faster, as a conductance does. Such a
 * pulse may fall between two probes (probes.h). So when a run enters a short piece of its drive
 * (time_scan.h), the spectral radius of the Jacobian is estimated at several times in that piece,
 * for the present state. No future noise enters this estimate. One thread's workspace.
 *
 * In a nonlinear system, a repeated run has slightly different states, and its Brownian increments
 * shift in time if a piece then gets other steps. Rounding the steps to powers of 2 makes that
 * rare. */

struct pulses;

/* Borrows the scheme. Returns owned, or NULL if no drive can change the Jacobian. */
struct pulses *pulses_create(const struct scheme *s);
void pulses_destroy(struct pulses *p);

/* Of one run. It starts as zeros. */
struct pulse_limit {
    size_t pieces; /* that have begun */
    double step;   /* 0 if the usual step is short enough */
};

/* A run at the beginning of a segment. */
struct pulse_query {
    const struct mesh *mesh;
    double time, step; /* its usual step */
    const double *state;
    size_t stride; /* between two states */
};

/* Updates the limit if the run has entered another piece. */
void pulses_follow(struct pulses *p, const struct pulse_query *run, struct pulse_limit *limit);

#endif
