#ifndef CLIENT_PAGE_TEMPLATE_H
#define CLIENT_PAGE_TEMPLATE_H

#include "common/base/err.h"
#include <stddef.h>

/* The page of `hillsweep explore` as this program was built with it: one HTML file with the solver
 * in it, in which PAGE_JOB stands for the job. */

#define PAGE_JOB "@JOB@"

/* Borrowed for ever. ERR_OTHER when this program was built without the page. */
[[nodiscard]] int template_get(const char **text, size_t *len, struct err *err);

#endif
