#ifndef COMMON_REFERENCE_STEPPER_H
#define COMMON_REFERENCE_STEPPER_H

#include "common/reference/system.h"
#include <gsl/gsl_odeiv2.h>

/* Integrates a system step by step with gsl_odeiv2: by rk8pd, and by msbdf once it has turned out
 * to be stiff. Its memory is GSL's, not an arena's. */

#define REFERENCE_STEPS_MAX 2000000

struct reference_stepper {
    const struct reference_system *system;
    struct reference_state state;
    struct reference_state history[2]; /* at the starts of the last two steps, the older first */
    const struct reference_state *evaluated; /* whose interval the right-hand side uses */
    double tolerance, step, step_max, start, end;
    bool is_stiff;
    size_t steps;
    double checkpoint;                  /* the time at the last check of progress */
    double amplitude[COMPONENTS_MAX];   /* the largest magnitudes so far, within a factor of 4 */
    double stall_checkpoint;            /* the time at the last test for a stall */
    double stall_scale[COMPONENTS_MAX]; /* of the absolute tolerance during a stall, otherwise 0 */
    gsl_odeiv2_system callbacks;
    gsl_odeiv2_driver *driver;
    gsl_odeiv2_step *interpolator;
};

/* Starts at `state`, for an integration up to `end`. A stepper of zeros may be closed. */
void reference_stepper_open(struct reference_stepper *s, const struct reference_system *system,
                            const struct reference_state *state, double end, double tolerance);
void reference_stepper_close(struct reference_stepper *s);

/* To be called after a change of the state, or of its interval where coefficients may jump. */
void reference_stepper_restart(struct reference_stepper *s);

/* Takes one step toward state.to. Returns NULL, or why the integration cannot go on. */
const char *reference_stepper_step(struct reference_stepper *s);

/* Returns the state at a time within the last two steps. */
struct reference_state reference_stepper_state_at(struct reference_stepper *s, double t);

#endif
