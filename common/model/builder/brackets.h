#ifndef COMMON_MODEL_BUILDER_BRACKETS_H
#define COMMON_MODEL_BUILDER_BRACKETS_H

#include "common/model/builder/builder.h"

/* x[3] is the value at t = 3, as in Mathematica. If the job has an array of output times, a user of
 * NumPy probably means the element with the index 3.
 *
 * Notes an ambiguity if these two meanings differ. The parser must have just read the
 * argument `time` of the name w, from the bracket or parenthesis at `open`. */
void brackets_check(const struct builder *b, struct expr_word w, const char *open, node_id time);

#endif
