#ifndef COMMON_EXPR_WORD_H
#define COMMON_EXPR_WORD_H

#include <stdbool.h>
#include <stddef.h>

/* The names in the UTF-8 text of an expression. A name begins with a letter of any common script or
 * with "_", and continues with letters, digits, subscripts and combining accents. */

struct expr_word {
    const char *at;
    size_t len;
};

/* The arguments of "%.*s" for a word in a message: at most 40 bytes, in whole characters. */
#define EXPR_SHOW(w) expr_word_shown(w), (w).at
int expr_word_shown(struct expr_word w);

bool expr_word_is(struct expr_word w, const char *name);

/* The name that begins at `at`, with the dots of "np.sin"; its length is 0 if there is none. */
struct expr_word expr_word_at(const char *at);

/* The first name at or after `at` that is no part of a number; its length is 0 if there is none. */
struct expr_word expr_word_next(const char *at);

/* Counts the primes at *at, typographic ones included, and moves *at past them. */
unsigned expr_take_primes(const char **at);

/* Whether a job may define this name: it begins with a letter and has no dot. */
bool expr_is_name(const char *text);

/* Whether the text contains the name as a whole word. */
bool expr_mentions(const char *text, const char *name);

/* The same, but counts only the places where "(" follows, or only the others. */
bool expr_mentions_as(const char *text, const char *name, bool is_call);

/* Returns the first character at or after `at` that is not white space. */
const char *expr_skip_spaces(const char *at);

/* Returns the first comma or closing bracket outside any inner brackets, or the end of the text. */
const char *expr_skip_argument(const char *at);

#endif
