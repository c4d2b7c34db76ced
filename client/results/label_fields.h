#ifndef CLIENT_RESULTS_LABEL_FIELDS_H
#define CLIENT_RESULTS_LABEL_FIELDS_H

#include "client/results/labels.h"
#include "client/results/rows.h"

/* The arguments of `results` that refer to labels: --field ID, and point=P03. */

struct label_fields {
    struct labels labels; /* loaded only if an argument may refer to them */
    struct row_label chosen[ARGS_OPTIONS_MAX];
    size_t count;
    char row_argument[LABELS_ARGUMENT_MAX];
};

/* Removes the options that name columns of labels from `args`, and replaces the label of a row by
 * its number. If no other --field remains, the columns follow the outputs. `args` borrows from `f`,
 * which must be zeroed. */
[[nodiscard]] int label_fields_take(struct label_fields *f, const struct session *session,
                                    struct source *source, struct args *args, struct err *err);

/* Adds the names of the columns to the hint of a refused --field. */
void label_fields_suggest(const struct label_fields *f, struct err *err);

#endif
