#ifndef COMMON_MODEL_BUILDER_DERIVATIVES_H
#define COMMON_MODEL_BUILDER_DERIVATIVES_H

#include "common/model/builder/builder.h"

/* The plain notation for V''(x) is _derivative(F, x, 2), where F is the formula of V with _u as its
 * argument. It is the derivative of this order by _u, at the value x. It omits the jumps of F,
 * so a point that passes one fails (prime_notes.h). */

/* Parses the call of _derivative, from the opening bracket on. */
int derivatives_parse(struct builder *b, struct expr_word w, struct expr_value *out);

#endif
