#ifndef COMMON_EXPR_SCOPE_H
#define COMMON_EXPR_SCOPE_H

#include "common/expr/expr.h"
#include "common/expr/graph.h"

/* Parses a single real expression of named variables, such as a number of a job. Equations and
 * outputs are parsed by the builder of models. Limits: 4096 characters, a depth of 64, and 512
 * numbers, names, operators and calls. */

/* A definition: another expression, or a value. */
struct expr_name {
    const char *name;
    const char *text; /* NULL: it is the value */
    double value;
};

struct expr_names {
    const struct expr_name *list; /* not circular */
    size_t count;
};

struct expr_scope {
    const char *const *variables;
    size_t variable_count;
    struct expr_names names; /* they hide variables of the same name */
};

/* Adds the text to a graph, in which variable i is NODE_PARAMETER number i. Returns its node, or
 * NODE_NONE with the code ERR_JOB_REFUSED, a column within the text, the fault and a remedy. */
node_id scope_parse(const char *text, const struct expr_scope *scope, struct expr_graph *g,
                    struct err *err);

struct expr_summary {
    uint64_t uses; /* as node_find_variables returns it */
    double value;  /* NaN if it needs values that were not given */
};

/* Parses a text and evaluates it. `values` may be NULL. */
[[nodiscard]] int scope_evaluate(const char *text, const struct expr_scope *scope,
                                 const double *values, struct expr_summary *out, struct err *err);

#endif
