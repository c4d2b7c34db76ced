#ifndef COMMON_MODEL_BUILDER_SLIDING_TERMS_H
#define COMMON_MODEL_BUILDER_SLIDING_TERMS_H

#include "common/model/model.h"

/* Samples of the discontinuous terms of the equations, such as a force of friction or x''.
 *
 * A sample is usually a formula of the sampled states (sample.h). While the solution slides, the
 * states do not determine sign(v), and only the integrator knows its value. So such a term is
 * observed as a whole (solver/observers/sampler.h). Zeros have no such terms. */

struct sliding_terms {
    bool *is_term; /* [count] by node */
    size_t count;
};

/* Finds the terms in the model's rates. */
void sliding_terms_init(struct sliding_terms *s, struct model *m);
void sliding_terms_fini(struct sliding_terms *s);

/* Returns the sample of a term as sample_at does, or as sample_series if `time` is the variable t.
 * Returns NODE_NONE for any other node. */
node_id sliding_terms_sample(const struct sliding_terms *s, struct model *m, node_id n,
                             node_id time);

#endif
