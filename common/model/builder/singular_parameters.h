#ifndef COMMON_MODEL_BUILDER_SINGULAR_PARAMETERS_H
#define COMMON_MODEL_BUILDER_SINGULAR_PARAMETERS_H

#include "common/base/buf.h"
#include "common/model/model.h"

/* A parameter may lie on a removable singularity (rewrite/removable.h), as the voltage of a clamp
 * does in (V + 40)/(1 - exp(-(V + 40)/10)). The builder removes these, so that all methods and all
 * derivatives get the limit. `seams` is as in removable_rewrite. */

/* Rewrites the right-hand sides, the initial conditions and the resets. */
void singular_parameters_rewrite_system(struct model *m, struct buf *seams);

/* Rewrites the observables and the outputs. */
void singular_parameters_rewrite_outputs(struct model *m, struct buf *seams);

#endif
