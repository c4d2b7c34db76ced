#ifndef COMMON_MODEL_BUILDER_STATISTICS_H
#define COMMON_MODEL_BUILDER_STATISTICS_H

#include "common/model/builder/builder.h"

/* The outputs of a model with noise: expect, variance, quantile and sample, and their arguments. */

/* As observables_parse, for a model with noise. It refuses the outputs that a noisy path lacks. */
int statistics_parse(struct builder *b, struct expr_word w, bool *is_found, struct expr_value *out);

/* Fails if the model has noise, and the output differs from path to path. */
int statistics_check_output(struct builder *b, node_id output);

/* After all outputs have been read: makes each output that combines statistics one observable, and
 * counts the paths that the outputs need. It does nothing without noise. */
void statistics_finish(struct model *m);

#endif
