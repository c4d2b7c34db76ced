#ifndef CLIENT_REUSE_MATCHING_H
#define CLIENT_REUSE_MATCHING_H

#include "common/job/job.h"

/* Finds the points of a job in a source job that has the same parameters, whether these are axes or
 * columns, and in any order. A constant counts as an axis with one value. Tables of points must be
 * loaded. Pure. */

/* Returns the value of a name that "let" defines as a plain number, and otherwise NaN. */
double matching_find_constant(const struct job *job, const char *name);

/* Gives each value of the job's ranges the source's value if the two differ only by rounding. A
 * range that changes becomes a list, so a range that is too long for a list is left as it is. */
void matching_adopt_values(struct job *job, const struct job *source);

/* Whether matching_adopt_values can have made the list from the range. */
bool matching_is_adopted(const struct job_values *list, const struct job_values *range);

struct matching;

struct matching *matching_create(const struct job *job,
                                 const struct job *source); /* borrows both */
void matching_destroy(struct matching *m);

/* Finds the number of the source's point that has the coordinates of this point of the job. */
bool matching_find(const struct matching *m, size_t row, size_t column, uint64_t *point);

#endif
