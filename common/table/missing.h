#ifndef COMMON_TABLE_MISSING_H
#define COMMON_TABLE_MISSING_H

#include "common/table/internal.h"

/* Missing values. The job's key "missing" lists the numbers and texts whose rows are skipped, and
 * all other numbers are then values. Without that key, a number such as -9999 is ambiguous.
 *
 * A reader passes over the gaps that are not listed, and calls missing_check at the end. One hint
 * thus has the whole list that the file needs. */

enum { MARKERS_MAX = 4 };

/* The numbers of one column that may mark missing values. Zeros are an empty survey. */
struct markers {
    struct marker {
        double value;
        size_t line; /* of its first occurrence */
    } found[MARKERS_MAX];
    size_t count;
    double reach[2];   /* the largest magnitudes of the other negative and positive values */
    bool has_ordinary; /* one of these does not end with a 9 */
};

/* Notes a marker that the first lines of the sample declare, as in "missing_value = -1". */
void missing_read_header(struct table_reader *r, size_t lines);

/* Whether the job lists the text of the cell. "" stands for every blank cell. */
bool missing_lists(const struct table_reader *r, const struct cell *c);
/* Call this after a cell has been refused. Returns 0 and postpones the refusal if the cell may
 * stand for a missing value, as "NA", "Ice" or "<0.1" may. Otherwise returns -1. */
int missing_defer(struct table_reader *r, const struct cell *c);
/* Whether the value is NaN or listed. Otherwise it is added to the survey `m`, which may be NULL.
 */
bool missing_take(const struct table_reader *r, struct markers *m, double value, size_t line);

/* Refuses the gaps that are not listed, and the likely markers of `count` columns. `key` names the
 * file in the job; it is NULL for an array that cannot skip values. */
int missing_check(struct table_reader *r, const char *key, const struct markers *m, size_t count);

#endif
