#ifndef COMMON_SOLVER_REFERENCE_MODEL_ADVANCE_H
#define COMMON_SOLVER_REFERENCE_MODEL_ADVANCE_H

#include "common/solver/reference/model/flow.h"
#include <gsl/gsl_odeiv2.h>
#include <gsl/gsl_roots.h>

/* Advances a flow by steps of GSL's rk8pd, or of bsimp once it is stiff. Within a step, every guard
 * is monotonic and keeps its mode. Brent's method locates the end of such a step, each iterate
 * being a step of its own. */

struct advance {
    struct flow *flow; /* borrowed */
    double tolerance;  /* of a step, relative to each component */
    double step, step_max;
    size_t steps, stalled_steps;
    struct flow_state trial;                  /* the end of the step, with its local errors */
    struct guard_values guards;               /* at `trial` */
    double *estimate;                         /* [dimension] GSL's estimate of the local error */
    double *noise, *scratch;                  /* [dimension], [2 dimension + 1] */
    gsl_odeiv2_step *stepper, *stiff_stepper; /* the latter is NULL for a large system */
    bool is_stiff;
    bool is_singular; /* a rate is not finite where the step starts */
    gsl_root_fsolver *finder;
};

void advance_init(struct advance *a, struct flow *f, double tolerance);
void advance_fini(struct advance *a);

/* Allocate and free GSL's objects, whose memory is not an arena's. open returns false if memory is
 * exhausted, and needs close in any case. */
bool advance_open(struct advance *a);
void advance_close(struct advance *a);

/* To be called after flow_start. */
void advance_start(struct advance *a);

/* Takes one step, at most to `limit`, and evaluates the guards there in the old modes. Returns
 * NULL, or why the integration cannot go on. */
const char *advance_step(struct advance *a, double limit);

#endif
