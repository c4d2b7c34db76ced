#ifndef COMMON_MODEL_BUILDER_LOGIC_H
#define COMMON_MODEL_BUILDER_LOGIC_H

#include "common/model/builder/builder.h"

/* Turns the truth value of a condition (expr/truth.h) into functions whose zeros an integrator can
 * locate. Parameters and discrete states may be tested for equality. For moving quantities, a lone
 * equality is a crossing, and one within "and" or "or" is refused. */

/* Reads "when", and adds the event with one part for each comparison, without resets.
 * `has_limit` adds the placeholder of event_variables.h as a last part. */
int logic_read_event(struct builder *b, const struct model_text *when, bool has_limit);

/* Sets the trigger of the observable to a condition, which is an argument of w. */
int logic_set_trigger(struct builder *b, struct expr_word w, const struct expr_value *condition,
                      struct observable *o);

#endif
