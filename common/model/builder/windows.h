#ifndef COMMON_MODEL_BUILDER_WINDOWS_H
#define COMMON_MODEL_BUILDER_WINDOWS_H

#include "common/model/builder/builder.h"

/* The time windows of reductions. The time span *cuts* a window that reaches beyond it. A job is
 * ambiguous if that would change a result at every point. Otherwise its model gets a postcondition
 * for the cut. In each function, w is the keyword of the reduction. */

/* What a reduction needs of its window. */
enum window_need {
    WINDOW_ANY_PART,
    WINDOW_EXTREMUM, /* the part within the span, unless the extremum is still moving at its end */
    WINDOW_AVERAGE,  /* its end */
    WINDOW_COUNT,    /* all of it */
    WINDOW_INTEGRAL, /* all of it, and its length */
};

/* Gives *o the bounds of a condition that has been parsed at `at`. */
int windows_set(struct builder *b, struct expr_word w, const char *at, const struct expr_value *x,
                struct observable *o);

/* Parses such a condition within the bracket at `open`, and does the same. */
int windows_parse(struct builder *b, struct expr_word w, const char *open, struct observable *o);

/* Applies the rule for cuts to an observable that is about to be added, and may change its window.
 * That of an extremum must have its signal. Where the truth value *is_empty holds, the caller must
 * replace the result by 0. */
int windows_finish(struct builder *b, struct expr_word w, enum window_need need,
                   struct observable *o, node_id *is_empty);

#endif
