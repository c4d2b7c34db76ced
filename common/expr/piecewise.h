#ifndef COMMON_EXPR_PIECEWISE_H
#define COMMON_EXPR_PIECEWISE_H

#include "common/expr/graph.h"

/* A piecewise polynomial in the form of a list (supplied.h), whose entry x is the value at x. One
 * operation finds the piece and evaluates it, so it has no switches, and its kinks are hidden. */

/* Each piece has a row: its upper end, its origin, and its coefficients in powers of x - origin. */
enum { PIECE_END, PIECE_ORIGIN, PIECE_COEFFICIENTS };

/* Returns the leaf of a copy of three or more pieces. The outer ones reach to infinity. */
node_id piecewise_add(struct expr_graph *g, const double *rows, size_t pieces, size_t terms);

/* Returns the leaf of the derivative of such a list, or NODE_NONE if it has only constants. */
node_id piecewise_differentiate(struct expr_graph *g, const double *list);

void piecewise_evaluate(const double *list, size_t n, const double *x, double *to);

/* Estimates the error of `value`, the result at x, from the ends of the range of x. */
double piecewise_estimate_error(const double *list, double x, double x_error, double value);

/* An ordinary list begins with its length. */
static inline bool piecewise_is_list(const double *list)
{
    return list[0] < 0;
}

#endif
