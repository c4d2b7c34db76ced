#ifndef COMMON_MODEL_ANALYSIS_DELAY_STRUCTURE_H
#define COMMON_MODEL_ANALYSIS_DELAY_STRUCTURE_H

#include "common/model/model.h"

/* The linear structure of a model with delays. Apart from a forcing term, each rate is a sum of
 * terms c(t) x(t - lag). Events are not considered. Transparent. */

struct linear_term {
    size_t row, state; /* the rate to which it belongs, and its x */
    node_id lag;       /* a point node, or NODE_NONE if x is not delayed */
};

/* Terms with the same state and lag are consecutive. */
struct delay_structure {
    size_t count;
    struct linear_term *term;
    node_id *coefficient; /* [count] none is the constant 0 */
};

/* Adds the nodes of the coefficients to the model. Returns false, and no terms, if the model is
 * nonlinear. */
bool delay_structure_init(struct delay_structure *s, struct model *m);
void delay_structure_fini(struct delay_structure *s);

#endif
