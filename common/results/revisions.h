#ifndef COMMON_RESULTS_REVISIONS_H
#define COMMON_RESULTS_REVISIONS_H

#include "common/base/buf.h"

#include <stdbool.h>

/* The file of a results folder that lists the solver revisions (common/protocol/revision.h) which
 * computed its points. It has one line, such as "solver revisions: 0 1". */

#define REVISIONS_FILE "revisions.txt"

enum { REVISIONS_MAX = 64, REVISIONS_BYTES_MAX = 1024 };

struct revisions {
    size_t count;
    unsigned list[REVISIONS_MAX]; /* in the order of their first use */
};

/* Returns false, and no revisions, unless the text is that of such a file. */
bool revisions_parse(const char *text, struct revisions *out);

/* Returns whether the revision was added: it was not in the list, and the list had room. */
bool revisions_add(struct revisions *revisions, unsigned revision);

/* Append the numbers alone, or the text of the file. */
void revisions_format_list(const struct revisions *revisions, struct buf *out);
void revisions_format(const struct revisions *revisions, struct buf *out);

#endif
