#ifndef COMMON_MODEL_BUILDER_OUTPUT_HINTS_H
#define COMMON_MODEL_BUILDER_OUTPUT_HINTS_H

#include "common/model/builder/builder.h"

/* Hints that give the formula for a quantity, with the user's own text in it. They replace the hint
 * of the parser's error. */

/* For a call of the unknown function w, such as auc(c). Returns whether it knows a formula. */
bool output_hints_suggest_formula(struct builder *b, struct expr_word w);

/* For the reduction w, if its window has been refused because it is a condition on the variables,
 * as in min(t, c < 1). */
void output_hints_replace_window(struct builder *b, struct expr_word w);

#endif
