#ifndef COMMON_EXPR_INTERNAL_H
#define COMMON_EXPR_INTERNAL_H

#include "common/base/buf.h"
#include "common/expr/parser.h"
#include <stdbool.h>
#include <stdint.h>

/* What the files of this folder share: limits, the table of operations (op.c), and hints. */

#define EXPR_TEXT_MAX  4096
#define EXPR_DEPTH_MAX 64  /* brackets, calls, signs and right sides of ^ within each other */
#define EXPR_NODES_MAX 512 /* numbers, names, operators and calls */

#define EXPR_NOT_FINITE "this part of the expression evaluates to %s, but must be a finite number"

/* Gives an error, which may be NULL, its column in the text. Returns -1. */
static inline int expr_locate_error(struct err *err, int column)
{
    if (err != NULL) {
        err->line = 1;
        err->column = column;
    }
    return -1;
}

/* The operators, then the functions a text may call; order of the table in op.c. */
enum {
    EXPR_NEG,
    EXPR_ADD,
    EXPR_SUB,
    EXPR_MUL,
    EXPR_DIV,
    EXPR_POWI, /* b is an integer constant, -64 .. 64 */
    EXPR_FUNCTIONS,
    EXPR_SQRT = EXPR_FUNCTIONS,
    EXPR_POW,
};

/* An operation works on n values a, b (b is ignored where there is one argument). `slope` gives the
 * partial derivatives at a, b, where the value is f. Outputs do not overlap inputs. */
struct expr_op {
    const char *name;
    int arguments;
    double units; /* rounding errors of 2^-53 that one evaluation makes; 0: exact */
    void (*value)(size_t n, const double *a, const double *b, double *restrict f);
    void (*slope)(size_t n, const double *a, const double *b, const double *f, double *restrict fa,
                  double *restrict fb);
};

const struct expr_op *expr_op(int number);
const struct expr_op *expr_op_find(const char *name, size_t len); /* a function's, or NULL */

/* Chain rule: out = fa da + fb db, where a zero derivative beats an infinite slope. A da, db, ra or
 * rb that is NULL stands for zeros. */
void expr_op_chain(size_t n, const double *fa, const double *da, const double *fb, const double *db,
                   double *restrict out);
/* Rounding of the value f: what it inherits, |fa| ra + |fb| rb, and its own. */
void expr_op_rounding(const struct expr_op *op, size_t n, const double *b, const double *f,
                      const double *fa, const double *ra, const double *fb, const double *rb,
                      double *restrict out);

/* Adds the hint for a name that is not in scope; `bracket` is the character after it, '(', '[' or
 * anything else. */
void expr_hint_name(struct err *err, const struct expr_scope *scope, const char *name, size_t len,
                    char bracket);
/* Adds the hint for a character that means nothing here (such as a typographic minus). */
void expr_hint_character(struct err *err, const char *at);

#endif
