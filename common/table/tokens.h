#ifndef COMMON_TABLE_TOKENS_H
#define COMMON_TABLE_TOKENS_H

#include "common/table/internal.h"

/* The values on a line of a record, however many there are. Spaces, tabs, semicolons, bars, quotes
 * and square brackets separate them, and so do commas unless they are decimal marks. A sign starts
 * a new value where Fortran's fixed-width fields touch: 2.3E-2-1.6E-2. A comment ends the line. */

struct tokens {
    const char *at;
    const char *end;
    char decimal; /* '.' or ',' */
};

struct token {
    struct cell text;
    bool is_number;
    double value;
};

struct tokens tokens_open(const struct line *line, char decimal);
bool tokens_next(struct tokens *tokens, struct token *out); /* false at the end of the line */

/* Whether the token consists of digits only. */
bool token_is_bare_integer(const struct token *token);

/* Whether more than half of the tokens are numbers, or stand for a missing or failed one. */
bool tokens_are_data(const struct line *line);
/* Returns the index of the first such line, or the number of lines. */
size_t tokens_find_data(const struct sample *s);

#endif
