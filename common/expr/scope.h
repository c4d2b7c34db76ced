#ifndef COMMON_EXPR_SCOPE_H
#define COMMON_EXPR_SCOPE_H

#include "common/expr/formula.h"

/* The entry to the parser: text, and the names that it may use. The solver never sees this header.
 */

/* A name of one's own: another expression, which may use whatever is known there, or a value. */
struct expr_name {
    const char *name;
    const char *text; /* NULL: it is the value */
    double value, error;
};
struct expr_names {
    const struct expr_name *list; /* without circles */
    size_t count;
};

struct expr_scope {
    const char *const *variables;
    size_t variable_count;
    const char *const *functions; /* what reductions see, t first; NULL: there are none */
    size_t function_count;
    const char *const *solutions; /* names that take one time: "z", "dz"; may be NULL */
    size_t solution_count;
    const double *times; /* what t[k] means; NULL where t[k] is not allowed */
    size_t time_count;
    const char *drive; /* what w is in a series, an expression of t; NULL: it is not known there */
    struct expr_names names; /* come before all others */
    /* Values of the variables where a constant is needed, as in z(2*pi/k); NaN: this one is none.
     * NULL: none is. */
    const double *values;
};

/* Compiles text. On failure err has code ERR_JOB_REFUSED, column from 1 within text, a sentence
 * and a hint ("did you mean cos?"). *out is returned owned. */
int expr_compile(const char *text, const struct expr_scope *scope, struct expr **out,
                 struct err *err);

/* Parses text into a formula, which is returned owned. Variable i of the formula is variable i of
 * the scope, or within a reduction its function i. Any variable may appear in a time, and t[k] is
 * left open, so the values of the scope and of its times are not used. Fails as expr_compile does.
 */
int scope_parse(const char *text, const struct expr_scope *scope, struct formula **out,
                struct err *err);

#endif
