#ifndef COMMON_SOLVER_OBSERVERS_SAMPLER_H
#define COMMON_SOLVER_OBSERVERS_SAMPLER_H

#include "common/solver/method/point_times.h"
#include "common/solver/observers/kernel.h"
#include "common/solver/observers/observers.h"

/* Evaluates a node at times within a step. A polynomial in the states is a signal of its own. Any
 * other node is evaluated from samples of the states, so that its kinks and poles between the
 * samples do not concern the integrator. A discontinuous term of the equations is both. Its signal
 * applies while a state is held on a jump, where the states do not determine sign(v). */

struct sampler {
    node_id node;
    size_t signal;               /* the node's, or NO_SLOT */
    struct evaluator *evaluator; /* NULL, or else it is evaluated from ... */
    size_t *state_signal;        /* [state_count] ... these; NO_SLOT for unused states */
    struct variable_values *state;
    double *samples;
};

/* Requests the signals that a sampler of the node will read. */
void sampler_plan(struct observer_plan *plan, node_id node);

void sampler_init(struct sampler *s, const struct observers *o, node_id node);
/* Also accepts a sampler of zeros. */
void sampler_fini(struct sampler *s);

void sampler_read(struct sampler *s, const struct observers *o, const struct dense_step *step,
                  size_t lane, const struct sample_request *request);
struct uncertain sampler_read_one(struct sampler *s, const struct observers *o,
                                  const struct dense_step *step, size_t lane,
                                  struct uncertain time);

#endif
