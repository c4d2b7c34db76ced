#ifndef COMMON_EXPR_FORMULA_H
#define COMMON_EXPR_FORMULA_H

#include "common/expr/expr.h"
#include "common/expr/graph.h"

/* A parsed expression: the nodes of a graph, with numbered variables and without text. Compiling it
 * binds each variable to an input of the code, to a number or to another formula, and folds the
 * constants as the parser would have. Transparent; immutable once it is shared.
 *
 * Variable i is NODE_PARAMETER number i, and term i is NODE_OBSERVABLE number i. */

/* A value that the caller of the code supplies, or an element of the list of times. */
struct formula_term {
    enum { FORMULA_SOLUTION, FORMULA_REDUCTION, FORMULA_TIME } kind;
    /* The time of a solution (NODE_NONE: each time), the function that is reduced, or k of t[k]. */
    node_id argument;
    size_t solution;
    enum expr_reduction_kind reduction;
    bool is_passage;
    node_id from, to; /* the window of a reduction, or NODE_NONE */
    int column;       /* of t[k] in the text */
};

/* Where the nodes before `end` were written, unless an earlier place covers them. */
struct formula_place {
    node_id end;
    int column;
    char *context; /* the definitions that lead from that column to the nodes, or NULL */
};

struct formula {
    struct expr_node *node; /* operands come first */
    size_t node_count;
    node_id root;
    struct formula_term *term;
    size_t term_count;
    struct formula_place *place;
    size_t place_count;
};

extern const struct formula formula_zero, formula_one;

/* Returns an owned formula with all nodes of the graph, which it takes. */
struct formula *formula_take_graph(struct expr_graph *g, node_id root);
/* These return an owned formula without terms. */
struct formula *formula_create(const struct expr_graph *g, node_id root);
struct formula *formula_of_variable(size_t variable);
struct formula *formula_copy(const struct formula *f);
/* Returns an owned formula for a solution at a time, which may be EXPR_EACH_TIME. */
struct formula *formula_of_solution(size_t solution, double time);
/* Returns an owned copy, with its terms, in which two variables have exchanged their numbers; NULL
 * for NULL. */
struct formula *formula_exchange(const struct formula *f, size_t first, size_t second);
void formula_destroy(struct formula *f);

/* Copies a formula without terms into a graph, and returns its root there. */
node_id formula_insert(struct expr_graph *g, const struct formula *f);

/* Whether the node is small enough to be compiled. Shared operands count each time they appear. */
bool formula_fits(const struct expr_graph *g, node_id root);

/* Gives a variable another number, which must be unused. f may be NULL. */
void formula_rename(struct formula *f, size_t from, size_t to);

/* Whether the variable appears in the formula, which may be NULL. */
bool formula_uses(const struct formula *f, size_t variable);

/* ---- formula_compile.c ---- */

struct formula_binding {
    size_t variable;
    const struct formula *formula; /* without terms; NULL: the variable is the value */
    double value, error;
};

/* The first binding of a variable holds. Formulas must not be circular. */
struct formula_bindings {
    const struct formula_binding *list;
    size_t count;
};

/* Returns an owned list of `first` followed by the others. */
struct formula_binding *formula_bindings_prepend(struct formula_binding first,
                                                 struct formula_bindings others);

/* Bindings take precedence over inputs. */
struct formula_context {
    const size_t *input; /* the variable that each input of the code is */
    size_t input_count;
    const size_t *function; /* the same for the code of reductions */
    size_t function_count;
    struct formula_bindings bindings;
    const double *times; /* t[k] */
    size_t time_count;
};

/* *out is returned owned. Fails with ERR_JOB_REFUSED if the formula needs a variable that the
 * context lacks, or a constant that is not finite; err then has the column in the original text. */
int formula_compile(const struct formula *f, const struct formula_context *context,
                    struct expr **out, struct err *err);

/* As formula_compile, for a formula without terms. Returns an owned formula whose variables are the
 * inputs of the context, or NULL. */
struct formula *formula_bind(const struct formula *f, const struct formula_context *context,
                             struct err *err);

/* Returns the value of a formula that has no variables but those of the bindings, else NaN. */
double formula_evaluate(const struct formula *f, struct formula_bindings bindings);
/* Returns a bound on the rounding error of that value. */
double formula_rounding(const struct formula *f, struct formula_bindings bindings);

#endif
