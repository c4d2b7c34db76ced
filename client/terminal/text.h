#ifndef CLIENT_TERMINAL_TEXT_H
#define CLIENT_TERMINAL_TEXT_H

#include "common/base/err.h"
#include "common/cli/duration.h"
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Quantities as people write and read them. Pure. */

#define TEXT_MAX 48 /* bytes that a *_format function may write, NUL included */

/* A decimal integer in [low, high]; `what` names it in the message. ERR_USAGE otherwise. */
[[nodiscard]] int integer_parse(const char *text, long low, long high, const char *what,
                                long *value, struct err *err);

/* All of text[0 .. len) as a finite number, with or without a sign. */
bool real_parse(const char *text, size_t len, double *value);

char *duration_format(double seconds, char out[TEXT_MAX]); /* "0.3 s", "4 min 10 s", "2 h 05 min" */
/* "2026-12-23T16:03:11Z" as it is on this machine's clock, "2026-12-23 17:03"; else "". */
char *time_format(const char *utc, char out[TEXT_MAX]);
char *count_format(uint64_t count, char out[TEXT_MAX]);   /* "1,234,567" */
char *rate_format(double per_second, char out[TEXT_MAX]); /* "1.25 M/s" */
char *bytes_format(double bytes, char out[TEXT_MAX]);     /* "13.1 MB", powers of 1000 */

/* Replaces each control character (C0, DEL, C1) and each byte that is not UTF-8 by '?', in place.
 */
void text_replace_controls(char *text);

/* The first character of a text that is not empty. East Asian characters and emoji take two columns
 * of a terminal; combining marks and marks of direction take none. Not thread-safe. */
struct text_character {
    size_t bytes, columns;
};
struct text_character text_next(const char *text);

/* Columns of a terminal that a text of UTF-8 takes. */
size_t text_columns(const char *text);
/* The bytes of its beginning that take so many columns at most. */
size_t text_cut(const char *text, size_t columns);

#endif
