#ifndef COMMON_MODEL_BUILDER_PEAKS_H
#define COMMON_MODEL_BUILDER_PEAKS_H

#include "common/model/builder/builder.h"

/* The trigger peak(x) or peak(x, drop) of first, last, count and section. Errors are as in
 * builder.h. */

/* Whether the next argument is such a call. The job's own function, table or variable named `peak`
 * hides it, but a parameter or an output does not. */
bool peaks_is_next(struct builder *b);

/* Parses that argument into the trigger and the drop of *o. */
[[nodiscard]] int peaks_parse(struct builder *b, struct observable *o);

/* If the unknown name w is a call of `peak`, gives a hint on its use and returns true. */
bool peaks_explain(struct builder *b, struct expr_word w);

#endif
