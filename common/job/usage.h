#ifndef COMMON_JOB_USAGE_H
#define COMMON_JOB_USAGE_H

#include "common/base/name_index.h"
#include "common/json/json.h"

/* How the expressions of a job use each name, judged from their text alone. The readers of files
 * need this before the model is built. The first question scans the job, and the others take
 * constant time. In each of them, v is any part of the job. A struct of zeros is ready for use. */

struct usage {
    struct name_index words;
    struct buf flags; /* a byte for each word */
    bool is_scanned;
    bool has_array_equation;
};

void usage_fini(struct usage *u);

/* Whether an expression has the name. A call such as step(t) does not count. */
bool usage_has_name(struct usage *u, const struct json *v, const char *name);
/* Whether the name may be meant as an array. */
bool usage_has_array(struct usage *u, const struct json *v, const char *name);
/* Returns how many subscripts the job gives the array that a member of "let" or "start" defines:
 * 1 or 2, or 0 if that is not evident. */
unsigned usage_count_subscripts(struct usage *u, const struct json *member);

/* Adds the names that any key of a job reads or names, directly or by way of "let". */
void usage_list_needed(const struct json *root, struct name_index *out);

/* Adds the names that act on the solution only through its initial conditions, directly or by way
 * of "let". `text` is a job in the plain notation; if it is not JSON, no name is added. */
void usage_list_start_names(const char *text, size_t len, struct name_index *out);

#endif
