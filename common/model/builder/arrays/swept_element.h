#ifndef COMMON_MODEL_BUILDER_ARRAYS_SWEPT_ELEMENT_H
#define COMMON_MODEL_BUILDER_ARRAYS_SWEPT_ELEMENT_H

#include "common/model/builder/arrays/arrays.h"

/* The element of a constant array that parameters select, as in X[s] with an axis s. It is NaN at a
 * point whose subscript is not an integer within the array. */

struct swept_subscripts {
    node_id node[ARRAY_RANK_MAX];    /* a point node, or NODE_NONE for a constant subscript */
    double constant[ARRAY_RANK_MAX]; /* valid; 0 for a swept subscript */
};

/* `written` is the text of the element. Fails as the functions of builder.h do. */
[[nodiscard]] int swept_element_select(struct builder *b, const struct array *array,
                                       struct expr_word written, const struct swept_subscripts *s,
                                       struct expr_value *out);

#endif
