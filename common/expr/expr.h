#ifndef COMMON_EXPR_EXPR_H
#define COMMON_EXPR_EXPR_H

#include "common/base/err.h"
#include "common/expr/word.h"
#include <stdbool.h>
#include <stddef.h>

/* Compiled expressions: "1 + 0.3*cos(1.7*t)", "y^2", "1 + z(t[157])". A formula (formula.h)
 * becomes bytecode that is evaluated for one value, for a vector, or with derivatives. It owns its
 * code: no global state, no allocation while evaluating, safe to share between threads.
 *
 * parse.c has the grammar, and builtin.c the functions and constants. A constant integer power of
 * up to 64 is multiplications and ^0.5 is sqrt. Constant parts are folded (without changing a bit)
 * and must be finite. Limits: 4096 characters, depth 64, 512 numbers, names, operators and calls.
 *
 * Inputs are numbered: first the scope's variables in their order, then one input for each distinct
 * (solution, time) used, such as z(7.85), and for each reduction, such as max(abs(z)); the caller
 * supplies their values. A time is a constant expression in which t[k] is times[k]. */

struct expr;

void expr_destroy(struct expr *e);

size_t expr_input_count(const struct expr *e);    /* variables + distinct solutions + reductions */
size_t expr_solution_count(const struct expr *e); /* reductions included */
/* Solution i (its input is variable_count + i): index into scope->solutions, and its time. Without
 * one, as in "z^2", it is EXPR_EACH_TIME, and the expression a series over all of scope->times; in
 * such a one t is the solution after the last, and the t of w the one after that. */
#define EXPR_EACH_TIME __builtin_inf()
void expr_solution(const struct expr *e, size_t i, size_t *solution, double *time);
int expr_is_series(const struct expr *e);

/* What a function of time comes down to between two times: max(abs(z)), first(z > 1, t > 300). */
enum expr_reduction_kind {
    EXPR_MAX,
    EXPR_MIN,
    EXPR_MEAN,
    EXPR_FIRST, /* of these three the condition holds ... */
    EXPR_LAST,
    EXPR_COUNT,
};
struct expr_reduction {
    enum expr_reduction_kind kind;
    struct expr *of; /* of scope->functions; ... where it is positive, */
    int is_passage;  /* or where it passes 0 */
    struct formula *formula; /* the same function; its variables are the inputs of `of` */
    double from, to; /* -INFINITY, INFINITY unless the last argument says more */
};
/* Solution i, if it is one; borrowed from e. Else NULL. */
const struct expr_reduction *expr_reduction(const struct expr *e, size_t i);
int expr_uses(const struct expr *e, size_t input); /* whether its value can matter */
/* Whether a constant was made with the value of the variable. */
int expr_fixes(const struct expr *e, size_t variable);
int expr_is_constant(const struct expr *e);

/* One value; in[input]. A NaN is always the same NaN, here and below. */
double expr_eval(const struct expr *e, const double *in);

/* n values: in[input][i] (in[input] may be NULL where expr_uses is 0), out[i]. The same bits as n
 * calls of expr_eval. n is any size; work is done in blocks of up to EXPR_BLOCK values. */
#define EXPR_BLOCK 128
void expr_eval_batch(const struct expr *e, size_t n, const double *const *in, double *out);

/* As expr_eval_batch, and the first derivatives by forward differentiation:
 * grad[input][i] = d out[i] / d in[input][i] for each input whose grad pointer is not NULL (grad
 * itself may be NULL). At a kink it is the derivative to the right, across a jump it is 0.
 * Also bounds what the evaluation itself rounds away: rounding[i] >= the first-order effect on
 * out[i] of one relative error of 2^-53 in each operation (elementary functions count as 4); may be
 * NULL. */
void expr_eval_grad(const struct expr *e, size_t n, const double *const *in, double *out,
                    double *const *grad, double *rounding);

/* sign * in[input] + constant, sign +-1: a derivative that is the sign, and what the evaluation
 * rounds away at most 2^-53 of the value. */
struct expr_shift {
    size_t input;
    double sign, constant;
};

/* Whether the expression is an input, or an input and an exact constant added or subtracted. The
 * shift gives the bits that evaluating it gives. */
int expr_is_shift(const struct expr *e, struct expr_shift *shift);

/* The code itself, for other ways to evaluate it (power series, say): operations in the order in
 * which they run. An operand is a constant, an input, or the result of the last operation before
 * that wrote to that register. */
struct expr_part {
    enum { EXPR_PART_CONSTANT, EXPR_PART_INPUT, EXPR_PART_RESULT } kind;
    size_t index;           /* of the input, or the register */
    double value, rounding; /* of a constant, and what folding rounded away of it */
};
struct expr_step {
    const char *name;      /* neg, add, sub, mul, div, powi, when, unless (select.c), or a function */
    int arguments;         /* b is a where there is one */
    struct expr_part a, b; /* powi: b is a constant integer */
    size_t to;             /* a register below EXPR_PARTS */
};
#define EXPR_PARTS 68
size_t expr_step_count(const struct expr *e);
struct expr_step expr_step(const struct expr *e, size_t i);
struct expr_part expr_result(const struct expr *e);

/* Where a step of the code is not smooth: as its argument passes or touches `at`, or one of `at` +
 * k `every`. A feature is smooth, but all of it is near 0 or at an extremum of the argument: a
 * narrow one lies between two samples. */
struct expr_switch {
    struct expr *argument; /* of the same inputs; the caller destroys it */
    enum expr_switch_kind { EXPR_SWITCH_BREAK, EXPR_SWITCH_FEATURE } kind;
    double at, every; /* 0: there is but one */
};
/* Returns whether step i can be such, and then fills *out. */
int expr_switch(const struct expr *e, size_t i, struct expr_switch *out);

/* Where a step of the code is not analytic: at a pole or a branch point, which its argument reaches
 * at `at`, or at one of `at` + k `every`. If width > 0 the step is smooth there, but the argument
 * need only change by that much to pass a peak or an edge. Kinks and jumps do not count.
 * The argument of 1/z^2 or log(abs(z)) is z, which passes 0 where their operand only touches it. */
struct expr_singularity {
    struct expr *argument; /* of the same inputs; the caller destroys it */
    double at, every, width;
    bool is_unbounded; /* the step may grow without bound there */
    bool is_break; /* the step's switch lies at the same places */
};
/* Returns whether step i has one, and then fills *out. */
bool expr_singularity(const struct expr *e, size_t i, struct expr_singularity *out);

/* The names an expression may call or use, for messages and completion; NULL-terminated. */
const char *const *expr_function_names(void);

/* The name in the NULL-terminated list nearest to `word` (Damerau-Levenshtein <= 2, less for short
 * words), or NULL: for "did you mean". */
const char *expr_nearest(const char *word, const char *const *list);

/* Whether a name has a meaning in every job, so that none may give it another. */
bool expr_is_taken(const char *word);

#endif
