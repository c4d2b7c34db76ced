#ifndef COMMON_EXPR_EXPR_H
#define COMMON_EXPR_EXPR_H

#include "common/base/err.h"
#include "common/expr/word.h"
#include <stdbool.h>
#include <stddef.h>

/* The built-in words of expressions. parse.c has the grammar, and builtin.c the functions. */

/* Reductions over time, such as max(abs(z)). The last three take a condition. */
enum expr_reduction_kind { EXPR_MAX, EXPR_MIN, EXPR_MEAN, EXPR_FIRST, EXPR_LAST, EXPR_COUNT };

/* The names an expression may call or use, for messages and completion; NULL-terminated. */
const char *const *expr_function_names(void);

/* The name in the NULL-terminated list nearest to `word` (Damerau-Levenshtein <= 2, less for short
 * words), or NULL: for "did you mean". */
const char *expr_nearest(const char *word, const char *const *list);

#endif
