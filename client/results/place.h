#ifndef CLIENT_RESULTS_PLACE_H
#define CLIENT_RESULTS_PLACE_H

#include "common/base/buf.h"
#include "common/cli/args.h"
#include "common/job/job.h"

/* Values of axes as a command's words name them: "q=1.2 eps=0.3". */

/* Which of the names a word begins with; *value is what stands after its "=", "" without one.
 * ERR_USAGE with the names that there are. */
[[nodiscard]] int place_find(const char *word, const char *const *names, size_t count,
                             size_t *index, const char **value, struct err *err);

/* Reads all words but the first. at[i] is NaN where name i is in none. */
[[nodiscard]] int place_read(const struct args *args, const char *const *names, size_t count,
                             double *at, struct err *err);

/* Refuses a word NAME=... that would give a value to a column of the job's table of points. */
[[nodiscard]] int place_check_columns(const struct args *args, const struct job *job,
                                      struct err *err);

/* Returns the index of the value nearest to x. */
size_t place_nearest(const struct job_values *v, double x);

/* Whether x differs from a typed value by more than rounding. */
bool place_differs(double x, double typed);

/* Appends "eps = 0.3", and a comma where there is something already. */
void place_add(struct buf *out, const char *name, double value);

/* The names of a job's axes. */
void place_names(const struct job *job, const char *names[JOB_AXES_MAX]);

/* The job where the axes have these values; those with NaN stay, and with NULL all do. What follows
 * from the values of those that stay is found anew. *out is returned owned. */
[[nodiscard]] int place_job(const struct job *job, const double *at, struct job **out,
                            struct err *err);

/* Takes an argument such as j=3 out of `args`. *index is below `size`, or SIZE_MAX without one. */
[[nodiscard]] int place_take_index(struct args *args, const char *name, size_t size, size_t *index,
                                   struct err *err);

#endif
