#ifndef CLIENT_RESULTS_FORM_H
#define CLIENT_RESULTS_FORM_H

#include "client/connection/session.h"

/* Where curves go, and in which form: what --output, --format and --json say together.
 *
 * names: the endings of the forms, "json" and "txt" among them; NULL-terminated. *path is "-" for
 * standard output and borrowed from the arguments, *form an index of names. ERR_USAGE with a hint
 * otherwise. */
[[nodiscard]] int form_choose(const struct session *s, const char *const *names, const char **path,
                              size_t *form, struct err *err);

#endif
