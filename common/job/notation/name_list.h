#ifndef COMMON_JOB_NOTATION_NAME_LIST_H
#define COMMON_JOB_NOTATION_NAME_LIST_H

#include "common/base/buf.h"
#include "common/base/err.h"

/* Lists the names of a job, for a front end that assembles it and must decide where each of its
 * arguments belongs. The job may be incomplete or faulty, and in any notation. No model is built;
 * free_names.h has the question that needs one. */

/* Appends a JSON object with these members, all but the first of which are lists of names:
 *
 *   independent  "t", or the r of dm/dr
 *   used         all names in expressions, and those that a line among the equations defines
 *   values       those of them that stand somewhere without arguments in parentheses
 *   called       those that have arguments in parentheses or brackets, also after primes
 *   subscripted  those that have brackets
 *   parameters   the axes and the definitions, which parameters.h can replace or remove
 *   start_axes   x_start for each variable x with a list of initial values
 *   quotients    the dx and dt of dx/dt, if they are undefined and all equations have primes
 *   unused_lines the whole lines among the equations that define a quantity which nothing uses
 *
 * Fails only if the text is not a JSON object. */
[[nodiscard]] int name_list_format(const char *text, size_t len, struct buf *out, struct err *err);

#endif
