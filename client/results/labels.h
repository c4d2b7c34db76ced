#ifndef CLIENT_RESULTS_LABELS_H
#define CLIENT_RESULTS_LABELS_H

#include "client/connection/session.h"
#include "client/results/source.h"

/* The labels of the rows of "points" (common/job/point_labels.h), for exports and figures. */

enum { LABELS_NAME_MAX = 160 }; /* bytes, NUL included */

struct label_column {
    /* As --field gives it. It is "label" for a column without a name, and has underscores appended
     * until it differs from the job's names and from the other columns. */
    char name[LABELS_NAME_MAX];
    char *stored_name; /* as JSON */
    bool is_index;     /* of a data frame */
    bool is_numeric;
    const char **cells; /* [row_count]; they point into `texts` */
    struct buf texts;
};

struct labels {
    size_t count, row_count;
    struct label_column *columns;
};

/* Reads job->points->labels; the table must be loaded too. Returns false, and leaves `out` empty,
 * if they are damaged or belong to another table. */
bool labels_parse(const struct job *job, struct labels *out);

/* Reads the labels of a source that has not been narrowed, unless `out` has them already. Labels
 * that cannot be used cause only a warning. */
[[nodiscard]] int labels_load(const struct session *session, struct source *source,
                              struct labels *out, struct err *err);

void labels_fini(struct labels *labels);

/* Returns the column of this name, or NULL. */
const struct label_column *labels_find(const struct labels *labels, const char *name);

/* Returns the column that names the rows: the first one of text, or else the first. NULL if there
 * are no labels. */
const struct label_column *labels_get_naming(const struct labels *labels);

/* Returns the position of an argument such as point=P03, whose value is no number, or 0. */
size_t labels_find_argument(const struct args *args);

/* Replaces that argument, if there is one, by one with the row's number, which is written to
 * `room`. ERR_USAGE unless exactly one row has the label. */
enum { LABELS_ARGUMENT_MAX = 32 };
[[nodiscard]] int labels_replace_argument(const struct labels *labels, struct args *args,
                                          char room[LABELS_ARGUMENT_MAX], struct err *err);

#endif
