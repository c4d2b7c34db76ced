#ifndef COMMON_JOB_ARRAY_LABELS_H
#define COMMON_JOB_ARRAY_LABELS_H

#include "common/base/buf.h"
#include "common/json/json.h"

/* Arrays are combined by position. A job is ambiguous if the labels in their files suggest another
 * order. A list of labels is a buffer in which each is followed by NUL. */

/* The lists that have been seen. A struct of zeros has none. */
struct array_labels {
    struct buf lists;
};

void array_labels_fini(struct array_labels *seen);

/* Notes the labels along one dimension of the array v. If an earlier array has the same labels in
 * another order, appends that fault to `fault`. */
void array_labels_compare(struct array_labels *seen, const struct json *v, const struct buf *labels,
                          struct buf *fault);

/* Returns the label at a position, or NULL if the list is shorter. */
const char *array_labels_get(const struct buf *labels, size_t position);

#endif
